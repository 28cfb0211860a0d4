package io.varve.pekko;

import static io.varve.testing.Eventually.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.processes.Clusters;
import io.varve.testing.processes.CuttingProxy;
import io.varve.testing.processes.ProcessCluster;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.persistence.query.typed.EventEnvelope;
import org.apache.pekko.projection.ProjectionBehavior;
import org.apache.pekko.projection.ProjectionId;
import org.apache.pekko.projection.eventsourced.javadsl.EventSourcedProvider;
import org.apache.pekko.projection.jdbc.javadsl.JdbcHandler;
import org.apache.pekko.projection.jdbc.javadsl.JdbcProjection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Two actor systems write the same entities on three nodes, through faults. Every event is a unique
 * number, so an entity's state lists its history.
 */
@Tag("faults")
class PekkoFaultsTest {
  private static final List<String> IDS =
      IntStream.range(0, 24).mapToObj(i -> "A|" + i * 41).toList();
  private static final String ERASED = IDS.get(0);

  @RegisterExtension private final Clusters clusters = new Clusters();
  @RegisterExtension private final Systems systems = new Systems();

  private final String database = UUID.randomUUID().toString();
  private final AtomicInteger nextEvent = new AtomicInteger();
  private final AtomicInteger conflicts = new AtomicInteger();

  /** The state that each acknowledged write has led to. */
  private final Queue<Map.Entry<String, String>> acknowledged = new ConcurrentLinkedQueue<>();

  private ProcessCluster cluster;
  private List<CuttingProxy> proxies;
  private VarveClient log;

  /** An actor system with writers of all entities. */
  private final class Service {
    final ActorSystem system;
    final List<CompletableFuture<Void>> writers = new ArrayList<>();
    volatile boolean writing = true;

    Service(int seed) {
      String target = proxies.stream().map(CuttingProxy::address).collect(Collectors.joining(","));
      system =
          systems.start(
              Systems.config(
                  target,
                  "pekko",
                  Session.CONFIG
                      + "varve.pekko { journal.learn-addresses = off, query { erasure-notices = on, skip-gaps = on } }"));
      for (int i = 0; i < 4; i++) {
        Random random = new Random(seed * 10L + i);
        writers.add(
            CompletableFuture.runAsync(() -> write(random), task -> new Thread(task).start()));
      }
    }

    private void write(Random random) {
      while (writing) {
        String id = IDS.get(random.nextInt(IDS.size()));
        Entity entity = new Entity(system, id);
        try {
          for (int i = random.nextInt(10); i >= 0 && writing; i--) {
            String state = entity.persist(event(), event());
            acknowledged.add(Map.entry(id, state));
            if (random.nextInt(10) == 0) {
              long covered = entity.snapshot();
              entity.deleteEvents(covered);
              entity.deleteSnapshots(covered - 1);
            }
          }
        } catch (RuntimeException failure) {
          if (String.valueOf(failure.getMessage()).contains("another instance")) {
            conflicts.incrementAndGet();
          }
        } finally {
          entity.stop();
        }
      }
    }

    Service withProjections() {
      var typed = Adapter.toTyped(system);
      Entity.await(
          JdbcProjection.createTablesIfNotExists(() -> new Session(database), typed)
              .toCompletableFuture());
      for (var range : EventSourcedProvider.sliceRanges(typed, VarveReadJournal.IDENTIFIER, 4)) {
        var projection =
            JdbcProjection.exactlyOnce(
                ProjectionId.of("rows", range.first().toString()),
                EventSourcedProvider.eventsBySlices(
                    typed, VarveReadJournal.IDENTIFIER, "A", range.first(), range.second()),
                () -> new Session(database),
                () -> JdbcHandler.fromFunction(PekkoFaultsTest.this::project),
                typed);
        Adapter.spawnAnonymous(system, ProjectionBehavior.create(projection));
      }
      return this;
    }

    void stopWriting() {
      writing = false;
      writers.forEach(CompletableFuture::join);
    }
  }

  private String event() {
    return nextEvent.incrementAndGet() + ",";
  }

  private void project(Session session, EventEnvelope<Object> envelope) {
    if (envelope.getEvent() instanceof ErasureNotice) {
      session.update("DELETE FROM events WHERE entity = ?", envelope.persistenceId());
    } else {
      session.update(
          "INSERT INTO events (entity, event) VALUES (?, ?)",
          envelope.persistenceId(),
          envelope.getEvent());
    }
  }

  @BeforeEach
  void start() throws SQLException {
    cluster = clusters.create(ProcessCluster.Options.plain()).start();
    proxies = cluster.nodes().stream().map(cluster::proxy).toList();
    log = VarveClient.builder().target(cluster.target()).log("pekko").deadline(TIMEOUT).build();
    log.logs().create(List.of("pekko", "pekko-snapshots"));
    try (Session session = new Session(database)) {
      session.update("CREATE TABLE events (id IDENTITY, entity VARCHAR, event VARCHAR)");
    }
  }

  @AfterEach
  void stop() {
    log.close();
  }

  private void awaitProgress() {
    int target = acknowledged.size() + 300;
    Eventually.holds("more writes", () -> acknowledged.size() > target);
  }

  private void killLeader() {
    ProcessCluster.Leader leader = cluster.awaitLeader(TIMEOUT);
    leader.node().kill();
    cluster.awaitLeaderAfter(leader, TIMEOUT);
    awaitProgress();
    leader.node().start();
    cluster.awaitReady();
  }

  private void loseResponses() {
    long lost = proxies.stream().mapToLong(CuttingProxy::swallowedBytes).sum();
    proxies.forEach(CuttingProxy::swallowReplies);
    Eventually.holds(
        () -> proxies.stream().mapToLong(CuttingProxy::swallowedBytes).sum() > lost + 200);
    proxies.forEach(CuttingProxy::forward);
    awaitProgress();
  }

  /** Returns each entity's state as the log has it, with deleted events. */
  private Map<String, String> histories() {
    Map<String, String> states = new TreeMap<>();
    for (String id : IDS) {
      try (EventStream events = log.read(ReadOptions.ofSource(id))) {
        states.put(id, "");
        for (Event event : events) {
          if (!event.isErased() && !event.isErasureNotice()) {
            states.merge(id, event.data().toUtf8(), String::concat);
          }
        }
      }
    }
    return states;
  }

  private Map<String, String> projected() throws SQLException {
    Map<String, String> states = new TreeMap<>();
    for (String id : IDS) {
      String sql = "SELECT event FROM events WHERE entity = '" + id + "' ORDER BY id";
      states.put(id, String.join("", Session.query(database, sql)));
    }
    return states;
  }

  /** An acknowledged state must start its entity's history, from before or after the erasure. */
  private List<String> violations(Map<String, String> histories, int lastErasedEvent) {
    List<String> violations = new ArrayList<>();
    for (var write : acknowledged) {
      String state = write.getValue();
      int last =
          Integer.parseInt(
              state.substring(state.lastIndexOf(',', state.length() - 2) + 1, state.length() - 1));
      boolean erased = write.getKey().equals(ERASED) && last <= lastErasedEvent;
      if (!erased && !histories.get(write.getKey()).startsWith(state)) {
        violations.add("lost or wrong state of " + write.getKey() + " at event " + last);
      }
    }
    Set<String> seen = new HashSet<>();
    for (String event : String.join("", histories.values()).split(",", -1)) {
      if (!seen.add(event)) {
        violations.add("duplicate event " + event);
      }
    }
    return violations;
  }

  @Test
  void entitiesAndProjectionsEqualTheModel() throws SQLException {
    Service first = new Service(1).withProjections();
    Service second = new Service(2);
    awaitProgress();
    killLeader();
    for (int i = 0; i < 5; i++) {
      loseResponses();
    }

    first.stopWriting();
    Systems.stop(first.system);
    first = new Service(3).withProjections();
    awaitProgress();

    OnOneNode.erase(log, ERASED);
    int lastErasedEvent = nextEvent.get();
    killLeader();
    loseResponses();
    first.stopWriting();
    second.stopWriting();

    Map<String, String> histories = histories();
    assertThat(violations(histories, lastErasedEvent)).isEmpty();
    Eventually.holds("the projection to equal the log", () -> projected().equals(histories));
    assertThat(TrimDeleted.run(first.system.settings().config(), "varve.pekko", Duration.ZERO))
        .isPositive();
    for (String id : IDS) {
      assertThat(new Entity(first.system, id).state()).as(id).isEqualTo(histories.get(id));
    }
    assertThat(conflicts).hasPositiveValue();
    System.out.printf("%d writes, %d conflicts%n", acknowledged.size(), conflicts.get());
  }

  @Test
  void checkerFindsARecoveryFromAnIncompleteHistory() {
    Service service = new Service(1);
    awaitProgress();
    service.stopWriting();
    String id = acknowledged.element().getKey();

    // What a journal would do that took any gap for a deletion.
    Entity entity = new Entity(service.system, id);
    entity.deleteSnapshots(Long.MAX_VALUE);
    entity.deleteEvents(1);
    acknowledged.add(Map.entry(id, new Entity(service.system, id).persist(event())));

    assertThat(violations(histories(), 0))
        .singleElement()
        .asString()
        .startsWith("lost or wrong state of " + id);
  }
}
