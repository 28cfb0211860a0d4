package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.apache.pekko.actor.ActorSystem;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Ages a few entities through deletions, erasures, trims, discarded snapshots and point-in-time
 * restores. After each step, a recovery must give the model's state. {@link PekkoFaultsTest} has
 * the concurrent writers.
 */
@Tag("faults")
class PekkoLifeCycleModelTest {
  private static final List<String> IDS = List.of("A|1", "A|2", "A|3");
  private static final int STEPS = 400;

  /** An entity, as a journal that deletes physically would have it. */
  private static final class Model {
    final TreeMap<Long, String> events = new TreeMap<>();
    final TreeMap<Long, String> snapshots = new TreeMap<>();

    /** Its state depends on deleted events, which only a snapshot has once they are trimmed. */
    boolean needsSnapshot;

    /** It has deleted events that its snapshot does not cover, so its state is not its history. */
    boolean hasHoles;

    long newestSnapshot() {
      return snapshots.isEmpty() ? 0 : snapshots.lastKey();
    }

    String state() {
      return snapshots.getOrDefault(newestSnapshot(), "")
          + String.join("", events.tailMap(newestSnapshot(), false).values());
    }

    Model copy() {
      Model copy = new Model();
      copy.events.putAll(events);
      copy.snapshots.putAll(snapshots);
      copy.needsSnapshot = needsSnapshot;
      copy.hasHoles = hasHoles;
      return copy;
    }
  }

  private record Point(Instant time, String snapshotLog, Map<String, Model> entities) {}

  @RegisterExtension private final Systems systems = new Systems();

  private final Path directory;
  private final CliNodes node;
  private final Map<String, Model> entities = new HashMap<>();

  /** The times to which a restore must work, oldest first. */
  private final List<Point> points = new ArrayList<>();

  private final List<String> steps = new ArrayList<>();
  private String snapshotLog = "snapshots";
  private ActorSystem system;
  private Random random;
  private boolean trimsTooEarly;

  PekkoLifeCycleModelTest(@TempDir Path directory) {
    this.directory = directory;
    node = new CliNodes(directory, List.of("n1"));
    node.startAll();
    run("log create pekko " + snapshotLog);
    IDS.forEach(id -> entities.put(id, new Model()));
    restartService();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private void run(String command) {
    Cli.Result result = node.cli().run(command.split(" "));
    assertThat(result.exit()).as(result.toString()).isZero();
  }

  private void restartService() {
    if (system != null) {
      Systems.stop(system);
    }
    system =
        systems.start(
            Systems.config(
                node.addresses(), "pekko", "varve.pekko.journal.snapshot-log = " + snapshotLog));
  }

  private void age(long seed) {
    random = new Random(seed);
    for (int step = 0; step < STEPS; step++) {
      int choice = random.nextInt(100);
      if (choice < 84) {
        String id = IDS.get(random.nextInt(IDS.size()));
        Entity entity = new Entity(system, id);
        change(id, entity, entities.get(id), choice);
        entity.stop();
      } else if (choice < 89) {
        markPoint();
      } else if (choice < 96) {
        trim();
      } else if (choice < 98) {
        discardSnapshots();
      } else if (!points.isEmpty()) {
        restore();
      }
      IDS.forEach(this::check);
    }
  }

  private void check(String id) {
    Entity entity = new Entity(system, id);
    String state;
    try {
      state = entity.state();
    } catch (IncompleteHistoryException e) {
      state = e.getMessage();
    }
    entity.stop();
    assertThat(state).as("the state of %s after %s", id, steps).isEqualTo(entities.get(id).state());
  }

  private void change(String id, Entity entity, Model model, int choice) {
    long last = entity.lastSequenceNr();
    long covered = random.nextLong(model.newestSnapshot() + 1);
    if (choice < 32) {
      String event = steps.size() + ",";
      steps.add(id + " persists " + (last + 1));
      entity.persist(event);
      model.events.put(last + 1, event);
    } else if (choice < 48 && last > 0) {
      steps.add(id + " snapshots " + last);
      model.snapshots.put(entity.snapshot(), model.state());
    } else if (choice < 63) {
      long upTo = choice < 60 ? covered : random.nextLong(last + 1);
      steps.add(id + " deletes events to " + upTo);
      entity.deleteEvents(upTo);
      model.needsSnapshot |= upTo > 0 && !model.snapshots.isEmpty();
      model.hasHoles |= upTo > model.newestSnapshot() && !model.snapshots.isEmpty();
      model.events.headMap(upTo, true).clear();
    } else if (choice < 77) {
      Long older =
          model.snapshots.lowerKey(random.nextBoolean() ? covered : model.newestSnapshot());
      if (older != null) {
        long from = random.nextBoolean() ? 0 : older;
        steps.add(id + " deletes snapshots " + from + " to " + older);
        entity.deleteSnapshots(from, older);
        model.snapshots.subMap(from, true, older, true).clear();
      }
    } else if (choice < 80) {
      steps.add(id + " deletes everything");
      entity.deleteAll();
      entities.put(id, new Model());
    } else {
      erase(id);
    }
  }

  /** A restore repeats an erasure, so it also changes the past. */
  private void erase(String id) {
    boolean snapshotsToo = random.nextBoolean();
    steps.add(id + " is erased" + (snapshotsToo ? " with its snapshots" : ""));
    for (String log : snapshotsToo ? List.of("pekko", snapshotLog) : List.of("pekko")) {
      run("erase --reason test --yes --log " + log + " --source " + id);
    }
    entities.put(id, new Model());
    points.forEach(point -> point.entities().put(id, new Model()));
  }

  private void markPoint() {
    steps.add("point " + points.size());
    Map<String, Model> copies = new HashMap<>();
    entities.forEach((id, model) -> copies.put(id, model.copy()));
    Instant time = Instant.now();
    points.add(new Point(time, snapshotLog, copies));
    Eventually.holds(() -> Instant.now().isAfter(time.plusMillis(2)));
  }

  /** Gives up some of the oldest points, as a minimum age does. */
  private void trim() {
    points.subList(0, random.nextInt(points.size() / 2 + 2) % (points.size() + 1)).clear();
    steps.add("trim, keeping " + points.size() + " points");
    Instant cutoff = points.isEmpty() || trimsTooEarly ? Instant.now() : points.get(0).time();
    TrimDeleted.until(system.settings().config(), "varve.pekko", cutoff);
  }

  /** An entity must recover its state from events, or fail if some that it needs are trimmed. */
  private void discardSnapshots() {
    snapshotLog = "snapshots-" + steps.size();
    steps.add("discard snapshots");
    run("log create " + snapshotLog);
    restartService();
    VarveClient log = Clients.store(system, "varve.pekko.journal").log;
    List<String> trimmed =
        IDS.stream().filter(id -> log.source(id).expiredUpToVersion() > 0).toList();
    for (String id : IDS) {
      Model model = entities.get(id);
      Entity entity = new Entity(system, id);
      try {
        String state = entity.state();
        if (!model.hasHoles) {
          assertThat(state).as("the state of %s after %s", id, steps).isEqualTo(model.state());
        }
        model.snapshots.clear();
        entity.stop();
        // The events that it has just recovered from must outlast a trim.
        trim();
        entity = new Entity(system, id);
        assertThat(entity.state()).as("the state of %s after %s", id, steps).isEqualTo(state);
        if (entity.lastSequenceNr() > 0) {
          model.snapshots.put(entity.snapshot(), state);
        }
        entity.stop();
      } catch (IncompleteHistoryException e) {
        assertThat(trimmed.contains(id) && model.needsSnapshot)
            .as("%s after %s", e, steps)
            .isTrue();
        erase(id);
      }
    }
  }

  private void restore() {
    int index = random.nextInt(points.size());
    Point point = points.get(index);
    points.subList(index, points.size()).clear();
    steps.add("restore to point " + index);
    Path backups = directory.resolve("backups-" + steps.size());
    run("backup " + backups);
    node.stop();
    node.loseDisk(0);
    run("restore " + backups + " --config " + node.config(0) + " --until-time " + point.time());
    node.startAll();
    snapshotLog = point.snapshotLog();
    entities.putAll(point.entities());
    restartService();
  }

  static LongStream seeds() {
    return LongStream.rangeClosed(1, Long.getLong("varve.faults.seeds", 3));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void recoveriesEqualTheModel(long seed) {
    age(seed);
  }

  @Test
  void modelFindsATrimWithinTheMinimumAge() {
    trimsTooEarly = true;

    assertThatThrownBy(() -> LongStream.rangeClosed(1, 5).forEach(this::age))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("events that it needs have expired");
  }
}
