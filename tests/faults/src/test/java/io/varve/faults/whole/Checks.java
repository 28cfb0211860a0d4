package io.varve.faults.whole;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import io.varve.cli.Cli;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.NewEvent;
import io.varve.client.Paged;
import io.varve.client.PendingTimer;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.faults.whole.ExpectedLog.Written;
import io.varve.faults.whole.ExpectedTimers.Change;
import io.varve.sources.TimerRecords;
import io.varve.testing.ByteSearch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

/** Compares the cluster with the model. */
final class Checks {
  private static final List<Filter> FILTERS =
      List.of(
          Filter.tags("user:0"),
          Filter.types("Noted"),
          Filter.sourceType("Person"),
          Filter.streamType("Notes"),
          Filter.anyEvent().except("Noted"),
          Filter.anyEvent().under("person-1"),
          Filter.tags("user:1").under("person-"));

  private Checks() {}

  /** Every way of reading a log returns exactly its live events. */
  static void reads(VarveClient client, ExpectedLog log) {
    List<Event> all = World.read(client, ReadOptions.builder());
    List<Event> live = all.stream().filter(World::isOfApplication).toList();
    assertThat(live.stream().map(event -> event.position() + " " + event.data().toUtf8()))
        .as("live events of %s", log.name)
        .containsExactlyElementsOf(
            log.live().stream()
                .map(one -> one.position() + " " + one.event().data().toUtf8())
                .toList());
    names(live, log);
    assertThat(all.stream().filter(Event::isErased).map(Event::position))
        .as("stubs of %s", log.name)
        .containsExactlyElementsOf(
            Streams.concat(
                    log
                        .where(one -> log.erased.contains(one) && !log.expired.contains(one))
                        .stream()
                        .map(Written::position),
                    log.timers.changes.stream()
                        .filter(one ->
                            log.timers.erased.contains(one) && !log.timers.expired.contains(one))
                        .map(Change::position),
                    log.shares.changes.stream()
                        .filter(log.shares.erased::contains)
                        .map(ExpectedShares.Change::position))
                .sorted()
                .toList());
    assertThat(
            all.stream()
                .filter(event -> TimerRecords.TYPES.contains(event.type()))
                .map(Event::position))
        .as("timer records of %s", log.name)
        .containsExactlyElementsOf(
            log.timers.changes.stream().filter(log.timers::isLive).map(Change::position).toList());
    try (Paged<PendingTimer> pending = client.listTimers()) {
      assertThat(pending.stream().map(timer -> timer.position() + " " + timer.event().id()))
          .as("pending timers of %s", log.name)
          .containsExactlyElementsOf(
              log.timers.pending().stream()
                  .map(one -> one.position() + " " + one.event().orElseThrow().id())
                  .toList());
    }
    assertThat(ShareOperations.list(client))
        .as("shares of %s", log.name)
        .containsExactlyInAnyOrderElementsOf(
            log.shares.current().stream().map(ExpectedShares.Change::share).toList());
    boolean hasGaps =
        World.SOURCES.stream()
            .flatMap(source -> World.read(client, ReadOptions.builder().source(source)).stream())
            .anyMatch(Event::isMissing);
    for (Filter filter : FILTERS) {
      for (ReadOptions.Builder read :
          List.of(ReadOptions.builder(), ReadOptions.builder().tellErasures())) {
        assertThat(World.read(client, read.filter(filter)))
            .as("events of %s in %s", filter, log.name)
            .allMatch(event -> hasGaps || !event.isMissing())
            .filteredOn(World::isOfApplication)
            .isEqualTo(live.stream().filter(filter::matches).toList());
      }
    }
    for (String source : World.SOURCES) {
      source(
          client,
          source,
          all.stream()
              .filter(event -> !event.isMissing() && event.source().equals(source))
              .toList());
    }
    IndexOperations.check(client, log);
    for (String tag : List.of("name0:1", "name1:1", "unused:1")) {
      gaps(client, log, Filter.tags(tag), event -> event.tags().contains(tag));
    }
    gaps(client, log, Filter.streamType("Notes"), event -> !event.streamType().isEmpty());
  }

  /** The log's live events, or their copies, have lost the erased names and nothing else. */
  static void names(List<Event> live, ExpectedLog log) {
    assertThat(live.stream().map(event -> event.metadata().toUtf8() + event.tags()))
        .as("names in %s", log.name)
        .containsExactlyElementsOf(
            log.live().stream()
                .map(one -> {
                  String written = one.event().metadata().toUtf8() + one.event().tags();
                  return log.redacted.contains(one)
                      ? written
                          .replace('"' + one.name() + '"', "null")
                          .replaceAll("email:" + one.name() + "(, )?", "")
                      : written;
                })
                .toList());
  }

  /** A label that has only one value has a gap if and only if one of its events has expired. */
  private static void gaps(
      VarveClient client, ExpectedLog log, Filter filter, Predicate<NewEvent> matches) {
    List<Written> expired = log.expired.stream().filter(one -> matches.test(one.event())).toList();
    List<Event> read = World.read(client, ReadOptions.builder().filter(filter));
    // An event that was also erased, or cut by a restore, may have left a mark.
    if (expired.stream().anyMatch(one -> log.written.contains(one) && !log.erased.contains(one))) {
      assertThat(read).as("missed gap of %s in %s", filter, log.name).anyMatch(Event::isMissing);
    } else if (expired.isEmpty()) {
      assertThat(read).as("false gap of %s in %s", filter, log.name).noneMatch(Event::isMissing);
    }
  }

  private static void source(VarveClient client, String source, List<Event> inLog) {
    assertThat(World.read(client, ReadOptions.builder().source(source)))
        .as("events of %s", source)
        .filteredOn(event -> !event.isMissing())
        .isEqualTo(inLog);
    assertThat(inLog).extracting(Event::version).isSorted().doesNotHaveDuplicates();
    Map<String, Long> replay = new TreeMap<>();
    inLog.stream()
        .filter(event -> !event.key().isEmpty())
        .forEach(event -> replay.put(event.key(), event.position()));
    Map<String, Long> latest = new TreeMap<>();
    try (Paged<Event> events = client.readLatest(source)) {
      events.forEach(event -> latest.put(event.key(), event.position()));
    }
    assertThat(latest).as("ReadLatest of %s against a replay", source).isEqualTo(replay);
  }

  /** Every member has caught up and has the same logs. */
  static void members(World world) {
    for (String address : world.nodes.target().split(",", -1)) {
      try (VarveClient member = World.connect(address).learnAddresses(false).build()) {
        assertThat(member.logs().list("tenant-")).hasSize(world.logs.size() - 1);
        world.logs.values().forEach(log -> reads(member.log(log.name), log));
      }
    }
    Cli.Result verified = world.run("verify", "--all-logs");
    assertThat(verified.exit()).as("%s", verified).isZero();
    assertThat(verified.json())
        .map(log -> log.get("log").asString())
        .containsExactlyInAnyOrderElementsOf(world.logs.keySet());
  }

  static void files(World world) throws IOException {
    for (Path directory : world.nodes.dataDirectories()) {
      assertThat(ByteSearch.filesWith(directory, world.destroyed.toArray(String[]::new)))
          .as("files of %s with erased data", directory)
          .isEmpty();
    }
  }

  static void stoppedStores(World world) {
    world
        .nodes
        .dataDirectories()
        .forEach(directory -> world.run("inspect", directory.toString()).done());
  }
}
