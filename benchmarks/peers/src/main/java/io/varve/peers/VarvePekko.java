package io.varve.peers;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.typesafe.config.ConfigFactory;
import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AbstractPersistentActor;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.persistence.query.javadsl.EventsByTagQuery;
import org.apache.pekko.stream.KillSwitch;
import org.apache.pekko.stream.KillSwitches;
import org.apache.pekko.stream.javadsl.Keep;
import org.apache.pekko.stream.javadsl.Sink;
import scala.Option;

/**
 * Runs persistent actors on the plugins of a configuration file. Answers each line of standard
 * input, {@code persist ENTITIES SECONDS}, {@code recover ENTITIES SECONDS} or {@code delay
 * SECONDS}, with one figure.
 */
public final class VarvePekko {
  private static final String PAYLOAD = "x".repeat(128);
  private static final int EVENTS_PER_RECOVERY = 50;

  /** Persists the events atomically, again and again until a time. */
  private record Persist(List<Object> events, long untilNanos, CompletableFuture<Long> count) {}

  private final ActorSystem system;
  private final LongAdder recovered = new LongAdder();

  private VarvePekko(ActorSystem system) {
    this.system = system;
  }

  /** Arguments: the nodes' addresses, which are in the file too, and the configuration file. */
  public static void main(String[] args) throws Exception {
    Driver.haltOnUncaughtException();
    var config = ConfigFactory.load(ConfigFactory.parseFile(new File(args[1])));
    VarvePekko benchmark = new VarvePekko(ActorSystem.create("benchmark", config));
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ", -1);
      double figure =
          switch (words[0]) {
            case "persist" ->
                benchmark.persistsPerSecond(
                    Integer.parseInt(words[1]), Double.parseDouble(words[2]));
            case "recover" ->
                benchmark.recoveriesPerSecond(
                    Integer.parseInt(words[1]), Double.parseDouble(words[2]));
            case "delay" -> benchmark.medianDelayMillis(Double.parseDouble(words[1]));
            default -> throw new IllegalArgumentException(line);
          };
      System.out.println("figure " + figure);
    }
    System.exit(0);
  }

  private double persistsPerSecond(int count, double seconds) {
    List<ActorRef> entities = start(newIds(count));
    long began = System.nanoTime();
    long persisted = persist(entities, List.of(new Tagged(PAYLOAD, Set.of("all"))), after(seconds));
    double rate = persisted * 1e9 / (System.nanoTime() - began);
    entities.forEach(system::stop);
    return rate;
  }

  private double recoveriesPerSecond(int count, double seconds) {
    List<String> ids = newIds(count);
    List<ActorRef> writers = start(ids);
    persist(
        writers,
        IntStream.range(0, EVENTS_PER_RECOVERY).<Object>mapToObj(i -> PAYLOAD).toList(),
        after(0));
    writers.forEach(system::stop);
    recovered.reset();
    long began = System.nanoTime();
    long recoveries = 0;
    for (long until = after(seconds);
        recoveries == 0 || System.nanoTime() - until < 0;
        recoveries += count) {
      start(ids).forEach(system::stop);
    }
    double rate = recoveries * 1e9 / (System.nanoTime() - began);
    if (recovered.sum() != recoveries * EVENTS_PER_RECOVERY) {
      throw new IllegalStateException("recovered " + recovered + " events");
    }
    return rate;
  }

  /** From the start of a persist until a live query by tag delivers the event. */
  private double medianDelayMillis(double seconds) throws InterruptedException {
    String tag = UUID.randomUUID().toString();
    BlockingQueue<EventEnvelope> delivered = new LinkedBlockingQueue<>();
    KillSwitch query =
        PersistenceQuery.get(system)
            .getReadJournalFor(
                EventsByTagQuery.class, system.settings().config().getString("read-journal"))
            .eventsByTag(tag, Offset.noOffset())
            .viaMat(KillSwitches.single(), Keep.right())
            .to(Sink.foreach(delivered::add))
            .run(system);
    List<ActorRef> entity = start(newIds(1));
    List<Object> event = List.of(new Tagged(PAYLOAD, Set.of(tag)));
    persist(entity, event, after(0));
    delivered.take();
    List<Double> delays = new ArrayList<>();
    for (long until = after(seconds); delays.isEmpty() || System.nanoTime() - until < 0; ) {
      // Otherwise each write would start just after a poll.
      Thread.sleep(ThreadLocalRandom.current().nextInt(50));
      long began = System.nanoTime();
      persist(entity, event, began);
      delivered.take();
      delays.add((System.nanoTime() - began) / 1e6);
    }
    query.shutdown();
    entity.forEach(system::stop);
    return delays.stream().sorted().toList().get(delays.size() / 2);
  }

  private static long after(double seconds) {
    return System.nanoTime() + (long) (seconds * 1e9);
  }

  private static List<String> newIds(int count) {
    return IntStream.range(0, count).mapToObj(i -> "Entity|" + UUID.randomUUID()).toList();
  }

  /** Starts entities, and waits until they have recovered. */
  private List<ActorRef> start(List<String> ids) {
    List<ActorRef> entities =
        ids.stream()
            .map(id -> system.actorOf(Props.create(Entity.class, () -> new Entity(id, recovered))))
            .toList();
    persist(entities, List.of(), after(0));
    return entities;
  }

  /** Returns how many times the entities have persisted the events. */
  private static long persist(List<ActorRef> entities, List<Object> events, long untilNanos) {
    List<Persist> commands =
        entities.stream()
            .map(entity -> {
              Persist command = new Persist(events, untilNanos, new CompletableFuture<>());
              entity.tell(command, ActorRef.noSender());
              return command;
            })
            .toList();
    return commands.stream().mapToLong(command -> command.count().join()).sum();
  }

  private static final class Entity extends AbstractPersistentActor {
    private final String id;
    private final LongAdder recovered;

    Entity(String id, LongAdder recovered) {
      this.id = id;
      this.recovered = recovered;
    }

    @Override
    public String persistenceId() {
      return id;
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().match(String.class, event -> recovered.increment()).build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder().match(Persist.class, command -> repeat(command, 1)).build();
    }

    private void repeat(Persist command, long count) {
      persistAll(command.events(), event -> {});
      defer(
          command,
          done -> {
            if (System.nanoTime() - command.untilNanos() < 0) {
              repeat(command, count + 1);
            } else {
              command.count().complete(count);
            }
          });
    }

    @Override
    public void onRecoveryFailure(Throwable cause, Option<Object> event) {
      halt(cause);
    }

    @Override
    public void onPersistFailure(Throwable cause, Object event, long sequenceNr) {
      halt(cause);
    }

    private static void halt(Throwable cause) {
      Thread.getDefaultUncaughtExceptionHandler().uncaughtException(Thread.currentThread(), cause);
    }
  }
}
