package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Key;
import io.varve.client.commands.Rejection;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.intents.IntentHandlers;
import io.varve.client.localfirst.LocalBuffer;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import io.varve.faults.VerdictChecker.Move;
import io.varve.faults.VerdictChecker.Verdict;
import io.varve.faults.VerdictChecker.Visitor;
import io.varve.sources.Intents;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import tools.jackson.databind.ObjectMapper;

/**
 * Visitors in Java and JavaScript compete for a few seats by intents, which two services decide.
 */
final class SeatBookingLoad implements AutoCloseable {
  static final String SOURCE = "seats";
  static final int SEATS = 4;
  static final int PAUSE_MILLIS = 1_000;
  private static final Duration LIMIT = TestScale.TIMEOUT;

  @EventType("SeatWanted")
  record SeatWanted(String seat) {}

  @EventType("ReturnWanted")
  record ReturnWanted(String seat) {}

  @EventType("Moved")
  record Moved(String client) {}

  private static final Aggregate<Set<String>> TAKEN =
      Aggregate.withEvents(
          Moved.class,
          Set::of,
          (before, moved, event) -> {
            Set<String> seats = new HashSet<>(before);
            if (event.tombstone()) {
              seats.remove(event.key());
            } else {
              seats.add(event.key());
            }
            return Set.copyOf(seats);
          });

  /**
   * Takes a free seat. Returns need no such check: they depend on the request's intent, and the
   * checker detects an invalid one.
   */
  @Command
  record Take(@Key String source, String seat, String client) {
    Object handle(Decision decision) {
      boolean taken = decision.load(TAKEN, EventSourceId.of(source)).contains(seat);
      return taken ? Rejection.because("taken") : EventWith.of(new Moved(client)).key(seat);
    }
  }

  @Command
  record Return(@Key String source, String seat, String client) {
    EventWith handle(Decision decision) {
      var _ = decision.version(EventSourceId.of(source));
      return EventWith.of(new Moved(client)).removing(seat);
    }
  }

  private static final IntentHandlers HANDLERS =
      IntentHandlers.builder(EventTypes.of(SeatWanted.class, ReturnWanted.class, Moved.class))
          .on(SeatWanted.class, (request, by) -> new Take(SOURCE, request.seat(), by.client()))
          .on(ReturnWanted.class, (request, by) -> new Return(SOURCE, request.seat(), by.client()))
          .build();

  private final String target;
  private final List<GroupConsumer> consumers = new ArrayList<>();
  private final List<VarveClient> services = new ArrayList<>();
  private final List<JavaVisitor> javaVisitors = new ArrayList<>();
  private final List<CompletableFuture<Void>> requesting = new ArrayList<>();
  private final AtomicBoolean over = new AtomicBoolean();
  private final Process nodeVisitors;
  private final BufferedReader nodeOutput;

  /** Starts at once, with a visitor of each kind at each gateway's address. */
  SeatBookingLoad(String target, List<URI> gateways, Path directory, SplittableRandom random)
      throws IOException {
    this.target = target;
    startService();
    startService();
    List<String> command =
        new ArrayList<>(
            List.of(
                "node",
                "src/test/resources/local-first/visitors.mjs",
                Checkout.file("client/local/target/varve-local.js").toString(),
                directory.toString(),
                "" + random.nextInt(1 << 30),
                "" + SEATS,
                "" + PAUSE_MILLIS));
    for (URI gateway : gateways) {
      command.add(gateway.toString());
      LocalBuffer.Builder buffer =
          LocalBuffer.builder()
              .gateway(gateway)
              .directory(directory.resolve("visitor-of-" + gateway.getPort()))
              .requestTimeout(Duration.ofSeconds(5))
              .streamTimeout(Duration.ofSeconds(4));
      JavaVisitor visitor = new JavaVisitor(buffer::open, random.split());
      javaVisitors.add(visitor);
      requesting.add(
          CompletableFuture.runAsync(
              () -> visitor.requestSeatsUntil(over), task -> new Thread(task).start()));
    }
    nodeVisitors =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    nodeOutput = nodeVisitors.inputReader();
  }

  private VarveClient connect() {
    return VarveClient.builder().target(target).deadline(LIMIT).build();
  }

  private void startService() {
    VarveClient client = connect();
    services.add(client);
    consumers.add(
        HANDLERS
            .consumer(client, "box-office")
            .createIfMissing(
                IntentHandlers.settings()
                    .withAttempts(1_000)
                    .withBackoff(Duration.ofMillis(100), Duration.ofSeconds(1)))
            .concurrency(4)
            .start());
  }

  /** Abruptly closes the older service's client, and starts another service. */
  void replaceService() {
    services.remove(0).close();
    startService();
  }

  /** Stops the visitors, waits for all verdicts, and checks the guarantees of intents. */
  void finish() throws Exception {
    over.set(true);
    askNode("stop");
    for (CompletableFuture<Void> one : requesting) {
      one.get(LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    }
    awaitJava(0);
    try (VarveClient client = connect()) {
      List<Event> moves = all(client, ReadOptions.ofSource(SOURCE));
      long last = moves.get(moves.size() - 1).position();
      awaitJava(last);
      List<Visitor> visitors =
          new ArrayList<>(
              List.of(new ObjectMapper().readValue(askNode("" + last), Visitor[].class)));
      javaVisitors.forEach(visitor -> visitors.add(visitor.report()));
      List<Verdict> verdicts =
          all(client, ReadOptions.matching(Filter.anyEvent().under(Intents.VERDICT_SOURCES)))
              .stream()
              .map(SeatBookingLoad::verdict)
              .toList();
      System.out.printf(
          "%d visitors, %d verdicts, %d accepted%n",
          visitors.size(), verdicts.size(), moves.size());
      assertThat(verdicts).as("visitors did compete").anyMatch(verdict -> !verdict.accepted());
      assertThat(
              VerdictChecker.check(
                  visitors, verdicts, moves.stream().map(SeatBookingLoad::move).toList()))
          .isEmpty();
    }
  }

  private void awaitJava(long position) {
    Eventually.holds(
        "Java's visitors to have their verdicts and position " + position,
        LIMIT,
        () -> javaVisitors.stream().allMatch(visitor -> visitor.isSettled(position)));
  }

  private String askNode(String line) throws IOException {
    nodeVisitors.outputWriter().append(line).append('\n').flush();
    Eventually.holds(
        "JavaScript's visitors to answer " + line,
        LIMIT,
        () -> nodeOutput.ready() || !nodeVisitors.isAlive());
    String answer = nodeOutput.readLine();
    assertThat(answer).as("the answer to %s", line).isNotNull();
    return answer;
  }

  private static List<Event> all(VarveClient client, ReadOptions options) {
    try (EventStream events = client.read(options)) {
      return events.stream().toList();
    }
  }

  private static Verdict verdict(Event event) {
    return new Verdict(
        event.source().substring(Intents.VERDICT_SOURCES.length()),
        event.key(),
        event.type().equals(Intents.ACCEPTED));
  }

  private static Move move(Event event) {
    String intent = event.tags().get(0).substring(Intents.TAG.length());
    return new Move(intent, clientIn(event.data()), event.key(), !event.tombstone());
  }

  /** Extracts the client id from a {@link Moved} payload. */
  static String clientIn(Bytes data) {
    return data.toUtf8().replaceAll(".*\"client\":\"(.*)\".*", "$1");
  }

  @Override
  public void close() {
    over.set(true);
    nodeVisitors.destroyForcibly();
    javaVisitors.forEach(JavaVisitor::close);
    services.forEach(VarveClient::close);
    consumers.forEach(GroupConsumer::close);
  }
}
