package io.varve.node.groups;

import static io.varve.statemachine.StoredGroups.DEFINITIONS;
import static io.varve.statemachine.StoredGroups.PROGRESS;

import com.google.protobuf.ByteString;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.node.wire.ErrorException;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Expire;
import io.varve.proto.replicated.v1.FilterHistory;
import io.varve.proto.replicated.v1.GroupProgress;
import io.varve.proto.replicated.v1.SourceBehind;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Rule;
import io.varve.sources.LogNames;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoredGroups;
import io.varve.statemachine.expiry.ExpiryPass;
import io.varve.statemachine.store.write.ExpireOperation;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Encodes and reads the records in {@link LogNames#GROUPS}; see {@code docs/storage-format.md}.
 * Thread-safe.
 */
public final class GroupRecords {
  /** Each event reserves delivery numbers. The source's version fences earlier writers. */
  static final String NUMBERS = "numbers";

  /** At least one in this many consecutive progress records is a full state, not a delta. */
  static final int WHOLE_EVERY = 64;

  /** Retention rules that keep only the records needed to load the latest state. */
  public static final List<Rule> RULES =
      List.of(
          Rule.newBuilder().setPrefix(DEFINITIONS).setNewestPerKey(true).build(),
          Rule.newBuilder().setPrefix(NUMBERS).setMaxCount(1).build(),
          Rule.newBuilder().setPrefix(PROGRESS).setMaxCount(WHOLE_EVERY).build());

  private static final int PAGE = 1_000;

  private static final SystemRecords<Group> GROUPS =
      new SystemRecords<>(
          DEFINITIONS, OnMalformed.FAIL, event -> Optional.of(Group.parseFrom(event.data())));

  /** The highest delivery number that each event of {@link #NUMBERS} reserves. */
  static final SystemRecords<Long> RESERVATIONS =
      new SystemRecords<>(
          NUMBERS,
          OnMalformed.FAIL,
          event -> Optional.of(Long.valueOf(event.data().toStringUtf8())));

  private static final SystemRecords<GroupProgress> PROGRESSES =
      new SystemRecords<>(
          PROGRESS, OnMalformed.FAIL, event -> Optional.of(GroupProgress.parseFrom(event.data())));

  /** The state merged from a source's progress records, and the number ever written. */
  record Stored(
      long records,
      long scanned,
      Collection<SourceBehind> behind,
      Map<Long, Long> skipped,
      ByteString markId,
      FilterHistory filters) {

    /** The state as one whole record. */
    GroupProgress.Builder whole() {
      GroupProgress.Builder whole =
          GroupProgress.newBuilder()
              .setWhole(true)
              .setScanned(scanned)
              .addAllBehind(behind)
              .putAllSkipped(skipped)
              .setMarkId(markId);
      return filters.getCurrentAfter() == 0 ? whole : whole.setFilters(filters);
    }

    /** The group id under which the log has its marks. */
    ByteString markId(Group group) {
      return markId.isEmpty() ? group.getId() : markId;
    }
  }

  private final LogReader own;
  private final LogCatalog logs;

  private GroupRecords(LogReader own, LogCatalog logs) {
    this.own = own;
    this.logs = logs;
  }

  /** Empty until the cluster's first group is made. */
  static Optional<GroupRecords> of(LogCatalog logs) {
    return logs.find(LogNames.GROUPS).map(own -> new GroupRecords(logs.reader(own), logs));
  }

  LogReader own() {
    return own;
  }

  Optional<Group> find(GroupKey key) {
    return GROUPS.get(own, key.stored());
  }

  SystemRecords.Page<Group> page(String afterKey) {
    return GROUPS.page(own, "", afterKey);
  }

  Stream<Group> all(String keyPrefix) {
    return GROUPS.all(own, keyPrefix);
  }

  /** The prefix groups that deliver a log's events. */
  Stream<Group> ofPrefixesOf(String log) {
    return IntStream.rangeClosed(1, log.length())
        .mapToObj(length -> new GroupKey(log.substring(0, length), true, "").storedPrefix())
        .flatMap(this::all);
  }

  Stream<Group> ofLog(String log) {
    return all(new GroupKey(log, false, "").storedPrefix());
  }

  /** Lists the progress sources with a prefix, fetching them in pages. */
  Stream<String> sources(String prefix) {
    return Stream.iterate(
            own.sources(prefix, "", PAGE).sources(),
            page -> !page.isEmpty(),
            page -> own.sources(prefix, page.get(page.size() - 1).source(), PAGE).sources())
        .flatMap(page -> page.stream().map(ListedSource::source));
  }

  /** Returns a log's reader; empty for an unknown, dropped or system log. */
  Optional<LogReader> log(String name) {
    return logs.readable(name).filter(any -> !LogNames.isSystem(name));
  }

  Optional<CatalogEntry> entry(String log) {
    return logs.find(log);
  }

  long moveEpoch() {
    return logs.moveEpoch();
  }

  boolean isSealed(String log) {
    return entry(log).filter(CatalogEntry::isSealed).isPresent();
  }

  ByteString markId(String progressSource) {
    return StoredGroups.markId(own, progressSource);
  }

  /** Lists the names of the selected logs, fetching them in pages. */
  Stream<String> logs(GroupTarget reach) {
    if (reach.only().isPresent()) {
      return reach.only().filter(reach::includes).stream();
    }
    String prefix = reach.key().logs();
    return Stream.iterate(
            logs.list(prefix, "", PAGE),
            page -> !page.isEmpty(),
            page -> logs.list(prefix, page.get(page.size() - 1).name(), PAGE))
        .flatMap(page -> page.stream().map(CatalogEntry::name))
        .filter(reach::includes);
  }

  /** The highest delivery number reserved so far. */
  long reservedNumbers() {
    return RESERVATIONS.last(own).orElse(0L);
  }

  Stored progress(String source) {
    // A name can be used again after a move has removed its progress. With 0, a whole record comes
    // next.
    long version = own.version(source);
    long records = own.expiredUpToVersion(source) >= version ? 0 : version;
    Deque<GroupProgress> oldestFirst = new ArrayDeque<>();
    if (records > 0) {
      try (EventCursor cursor = own.source(source, records, Direction.BACKWARD)) {
        do {
          oldestFirst.addFirst(
              cursor
                  .next()
                  .filter(event -> !event.isMissing())
                  .flatMap(PROGRESSES::decode)
                  .orElseThrow(() ->
                      new ErrorException(
                          ErrorCode.ERROR_CODE_UNAVAILABLE,
                          "the group's progress was removed just now")));
        } while (!oldestFirst.getFirst().getWhole());
      }
    }
    Map<String, SourceBehind> behind = new TreeMap<>();
    for (GroupProgress record : oldestFirst) {
      record.getCaughtUpList().forEach(behind::remove);
      record.getBehindList().forEach(one -> behind.put(one.getSource(), one));
    }
    GroupProgress newest =
        records == 0 ? GroupProgress.getDefaultInstance() : oldestFirst.getLast();
    return new Stored(
        records,
        newest.getScanned(),
        behind.values(),
        newest.getSkippedMap(),
        newest.getMarkId(),
        records == 0 ? FilterHistory.getDefaultInstance() : oldestFirst.getFirst().getFilters());
  }

  /**
   * Expires all records of a progress source. {@code apply} must apply each command before
   * returning.
   */
  void remove(String source, Consumer<Command.Builder> apply) {
    for (List<ListedSource> kept = own.kept(source, 1, ExpireOperation.MAX_POSITIONS);
        !kept.isEmpty();
        kept = own.kept(source, 1, ExpireOperation.MAX_POSITIONS)) {
      List<Long> positions = kept.stream().map(ListedSource::lastPosition).toList();
      apply.accept(
          Command.newBuilder()
              .setExpire(
                  Expire.newBuilder()
                      .setLog(LogNames.GROUPS)
                      .addAllStretches(own.stretches(positions, ExpiryPass.MAX_BYTES))));
    }
  }

  /** Removes the progress of deleted groups and of dropped logs. */
  void removeOrphans(Consumer<Command.Builder> apply) {
    Set<String> alive = all("").map(StoredGroups::progressPrefix).collect(Collectors.toSet());
    sources(PROGRESS)
        .filter(source ->
            !alive.contains(source.substring(0, source.lastIndexOf('/') + 1))
                || entry(logOf(source)).filter(CatalogEntry::hasRows).isEmpty())
        .forEach(source -> remove(source, apply));
  }

  static String logOf(String progressSource) {
    return progressSource.substring(progressSource.lastIndexOf('/') + 1);
  }

  static NewEvent defined(Group group) {
    return GROUPS
        .event("Defined")
        .setKey(GroupKey.of(group.getName()).stored())
        .setData(group.toByteString())
        .build();
  }

  static NewEvent deleted(GroupKey key) {
    return GROUPS.event("Deleted").setKey(key.stored()).setTombstone(true).build();
  }

  static NewEvent reserved(long upTo) {
    return RESERVATIONS
        .event("Reserved")
        .setData(ByteString.copyFromUtf8(Long.toString(upTo)))
        .build();
  }

  static NewEvent progressed(String source, GroupProgress progress) {
    return NewEvent.newBuilder()
        .setSource(source)
        .setType("Progressed")
        .setData(progress.toByteString())
        .build();
  }
}
