package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import io.varve.client.Event;
import io.varve.client.FailedPreconditionException;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.IndexStatus;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.faults.whole.ExpectedLog.Written;
import io.varve.proto.replicated.v1.ChangeIndexes;
import io.varve.testing.Eventually;
import java.util.List;

/** The operations on field indexes. Where the nodes allow it, builds and drops span many others. */
final class IndexOperations {
  private static final int MAX_FILTER_ITEMS = 16;

  private final World world;

  IndexOperations(World world) {
    this.world = world;
  }

  /** Creates an index, after dropping the one that has its name. */
  void create(ExpectedLog log) {
    create(log, world.pick(List.of(ExpectedIndex.values())));
  }

  void create(ExpectedLog log, ExpectedIndex index) {
    drop(log, index.definition.name());
    world.note("  creates", index);
    world.nodes.stepIndexes(change(log).setCreate(index.message()));
    world.client(log).indexes().create(index.definition);
    log.indexes.put(index.definition.name(), index);
  }

  void drop(ExpectedLog log) {
    drop(log, world.pick(List.of(ExpectedIndex.values())).definition.name());
  }

  void drop(ExpectedLog log, String name) {
    if (log.indexes.remove(name) != null) {
      world.note("  drops", name);
      world.nodes.stepIndexes(change(log).setDrop(name));
      world.client(log).indexes().drop(name);
    }
  }

  void step(ExpectedLog log) {
    world.nodes.stepIndexes(change(log));
  }

  private ChangeIndexes.Builder change(ExpectedLog log) {
    return ChangeIndexes.newBuilder().setLog(log.name).setMaxEvents(world.random.nextInt(1, 10));
  }

  /** Lets the leader finish all builds and drops. */
  void finish(ExpectedLog log) {
    world.nodes.withIndexJob(() ->
        Eventually.holds(
            "the indexes to be ready",
            () ->
                world.client(log).indexes().list().stream()
                    .allMatch(index -> index.state() == IndexStatus.State.READY)));
  }

  /**
   * Each index is refused while it builds, and then finds exactly the live events of each value.
   */
  static void check(VarveClient client, ExpectedLog log) {
    List<IndexStatus> statuses =
        client.indexes().list().stream()
            .filter(index -> index.state() != IndexStatus.State.DROPPING)
            .toList();
    assertThat(statuses)
        .map(IndexStatus::definition)
        .as("indexes of %s", log.name)
        .containsExactlyInAnyOrderElementsOf(
            log.indexes.values().stream().map(index -> index.definition).toList());
    for (IndexStatus status : statuses) {
      ExpectedIndex index = log.indexes.get(status.name());
      try {
        checkReads(client, log, index);
      } catch (FailedPreconditionException refused) {
        assertThat(status.state()).as("%s", refused).isEqualTo(IndexStatus.State.BUILDING);
      }
      assertThat(status.indexedEvents())
          .as("the count of %s in %s", index, log.name)
          .isEqualTo(
              log.live().stream()
                  .filter(one ->
                      one.position() > status.remainingPositions()
                          && index.valueIn(one.event()).isPresent())
                  .count());
    }
  }

  private static void checkReads(VarveClient client, ExpectedLog log, ExpectedIndex index) {
    List<String> values =
        log.written.stream()
            .flatMap(one -> index.valueIn(one.event()).stream())
            .distinct()
            .toList();
    for (List<String> some :
        Lists.partition(values, Math.min(MAX_FILTER_ITEMS, values.size() / 5 + 1))) {
      Filter filter =
          new Filter(
              some.stream()
                  .map(value -> FilterItem.builder().field(index.definition.name(), value).build())
                  .toList());
      List<Written> matches =
          log.where(one -> index.valueIn(one.event()).filter(some::contains).isPresent());
      List<Event> found = World.read(client, ReadOptions.builder().filter(filter));
      assertThat(found.stream().filter(event -> !event.isMissing()).map(Event::position))
          .as("events of index %s in %s with %s", index, log.name, some)
          .containsExactlyElementsOf(
              matches.stream().filter(log::isLive).map(Written::position).toList());
      if (matches.stream()
          .anyMatch(one -> log.expired.contains(one) && !log.erased.contains(one))) {
        assertThat(found)
            .as("the gap of index %s in %s", index, log.name)
            .anyMatch(Event::isMissing);
      }
    }
  }
}
