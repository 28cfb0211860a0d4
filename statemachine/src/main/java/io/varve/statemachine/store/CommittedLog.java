package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Stretch;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.Reaction;
import io.varve.statemachine.CheckedFile;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.Gone;
import io.varve.statemachine.LatestPage;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.Lookup;
import io.varve.statemachine.SourcePage;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoreStatistics;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.FilterItems;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Reads a log's committed state, up to a head that the caller passes. Thread-safe. Every method
 * throws {@link LogClosedException} once the store is closed.
 */
public final class CommittedLog {

  private final LogColumns log;

  public CommittedLog(LogColumns log) {
    this.log = log;
  }

  /** A source's version at a head, and the position of that event; both 0 if it had none. */
  public ListedSource newest(String source, long head) {
    return reading(
        () -> {
          try (VersionReads versions = new VersionReads(log)) {
            long number = log.sources().number(source);
            long version = versions.version(number, head);
            return new ListedSource(
                source, version, version == 0 ? 0 : versions.position(number, version));
          }
        });
  }

  /** The position of a version of a source, as of a head. */
  public Optional<Long> position(String source, long version, long head) {
    return reading(
        () -> {
          try (VersionReads versions = new VersionReads(log)) {
            long number = log.sources().number(source);
            long position = versions.find(number, version);
            if (position == 0 && versions.gap(number, version).isPresent()) {
              position = versions.position(number, version);
            }
            return position == 0 || position > head
                ? Optional.<Long>empty()
                : Optional.of(position);
          }
        });
  }

  /** The event at a position, 1 to the head. */
  public Lookup event(long position) {
    return reading(() -> log.event(position));
  }

  /** See {@link LogColumns#landing}. */
  public Optional<Landing> landing(long position) {
    return reading(() -> log.landing(position));
  }

  public Gone gone() {
    return reading(log::totals);
  }

  /** See {@link LogReader#newestExpired}. */
  public long newestExpired(String sourcePrefix) {
    return reading(() -> log.gone().markUnder(sourcePrefix, log.store().listReads()));
  }

  /** See {@link LogReader#expiredSources}. */
  public SourcePage expiredSources(
      String prefix, String afterSource, long fromPosition, int limit, long head) {
    return reading(
        () ->
            ExpiredSources.page(
                log, GoneColumn.sourceMarks(prefix, afterSource), fromPosition, limit, head));
  }

  /** See {@link LogReader#expiredUpToVersion}. */
  public long expiredUpToVersion(String source) {
    return reading(
        () -> {
          if (log.totals().expired() == 0) {
            return 0L;
          }
          try (VersionReads versions = new VersionReads(log)) {
            return versions.gap(log.sources().number(source), 1).map(Gap::lastVersion).orElse(0L);
          }
        });
  }

  /** See {@link LogReader#versionAt}. */
  public long versionAt(String source, long position, Direction direction, long head) {
    return reading(
        () -> {
          try (VersionReads versions = new VersionReads(log)) {
            return versions.versionAt(log.sources().number(source), position, direction, head);
          }
        });
  }

  /** See {@link LogReader#kept}. */
  public List<ListedSource> kept(String source, long fromVersion, int most, long head) {
    return reading(
        () -> {
          long number = log.sources().number(source);
          List<ListedSource> kept = new ArrayList<>();
          try (VersionReads versions = new VersionReads(log)) {
            for (long version = Math.max(1, fromVersion);
                number != 0 && kept.size() < most;
                version++) {
              ListBlock block = versions.atOrAfter(log.list(number), version);
              if (block == null) {
                break;
              }
              version = Math.max(version, block.start());
              long position = block.get((int) (version - block.start()));
              if (position > head) {
                break;
              }
              if (block.gap() == null) {
                kept.add(new ListedSource(source, version, position));
              }
            }
          }
          return kept;
        });
  }

  /** See {@link LogReader#mark}. */
  public long mark(Reaction reaction) {
    return reading(() -> log.marks().version(MarksColumn.key(reaction)));
  }

  /** See {@link LogReader#newestOfKey}. */
  public long newestOfKey(String source, String key) {
    return reading(() -> log.latest().find(log.sources().number(source), key));
  }

  /** See {@link LogReader#stretches}. */
  public List<Stretch> stretches(List<Long> positions, long mostBytes) {
    return reading(
        () -> {
          try (ChainWalk chain = new ChainWalk(log)) {
            return chain.stretches(positions, mostBytes);
          }
        });
  }

  /** The log's state; empty if it was dropped. */
  public Optional<StoreState> state() {
    return reading(log.meta()::findState);
  }

  public Optional<LogSettings> settings() {
    return reading(log::settings);
  }

  /** The first position of an id's append in a non-default log; 0 if the id is unknown. */
  public long firstPosition(long idHigh, long idLow) {
    return reading(() -> log.appendIds().find(idHigh, idLow));
  }

  /** The deduplication record of the append that starts at a position. */
  public Optional<AppendRow> remembered(long firstPosition) {
    return reading(() -> log.appends().find(firstPosition, log.store().listReads()));
  }

  /** Visits the deduplication records of appends that start above a position, in log order. */
  public void forEachRemembered(long after, Consumer<AppendRow> action) {
    reading(
        () -> {
          log.appends().forEachAfter(after, log.store().scanReads(), action);
          return true;
        });
  }

  /** The Raft index up to which everything has been written. */
  public long appliedIndex() {
    return reading(() -> log.state().appliedIndex());
  }

  /** See {@link LogReader#latest}. Not bounded by a head. */
  public LatestPage latest(
      String source, String keyPrefix, String afterKey, int mostEvents, long mostBytes) {
    return reading(
        () -> {
          long number = log.sources().number(source);
          if (number == 0) {
            return new LatestPage(List.of(), Optional.empty());
          }
          try (Rows rows = log.latest().rows(log.store().listReads())) {
            return new LatestReads(rows, log, number, keyPrefix)
                .page(afterKey, mostEvents, mostBytes);
          }
        });
  }

  /** See {@link LogReader#sources}. */
  public SourcePage sources(String prefix, String afterSource, int most, long head) {
    return reading(
        () -> {
          List<ListedSource> sources = new ArrayList<>();
          boolean more = false;
          PrefixScan scan =
              new PrefixScan(SourcesColumn.key(prefix), SourcesColumn.key(afterSource));
          try (Rows names = log.sources().rows(log.store().scanReads());
              VersionReads versions = new VersionReads(log)) {
            for (scan.start(names); !more && scan.contains(names); names.next()) {
              long number = Keys.first(names.value());
              long version = versions.version(number, head);
              if (version == 0) {
                continue; // The source was created after the head.
              }
              more = sources.size() == most;
              if (!more) {
                sources.add(
                    new ListedSource(
                        SourcesColumn.source(names.key()),
                        version,
                        versions.position(number, version)));
              }
            }
          }
          return new SourcePage(sources, more);
        });
  }

  /** The newest position up to a head that was recorded at or before a time; 0 = there is none. */
  public long positionAt(long recordedMicros, long head) {
    return reading(
        () -> {
          // The answer is in [low, high]: recorded times never run backwards.
          long low = 0;
          long high = head;
          while (low < high) {
            long middle = low + (high - low + 1) / 2;
            if (log.event(middle) instanceof StoredEvent event) {
              if (event.recordedMicros() <= recordedMicros) {
                low = middle;
              } else {
                high = middle - 1;
              }
            } else {
              Hole hole = log.hole(middle).orElseThrow();
              if (hole.recordedMicros() <= recordedMicros) {
                low = Math.min(high, hole.last());
              } else {
                high = hole.first() - 1;
              }
            }
          }
          return low;
        });
  }

  /** Whether the mark of a reaction is at or above its version. */
  public boolean hasReacted(Reaction reaction) {
    return reading(() -> log.marks().version(MarksColumn.key(reaction))) >= reaction.getVersion();
  }

  /** See {@link LogReader#lastSequence}. */
  public long lastSequence(String clientId, String bufferId) {
    return reading(
        () ->
            log.origins()
                .find(new OriginName(clientId, bufferId))
                .map(OriginsColumn.Value::last)
                .orElse(0L));
  }

  /** See {@link LogReader#lostEvents}. */
  public long lostEvents(String clientId, String bufferId) {
    return reading(
        () ->
            log.origins()
                .find(new OriginName(clientId, bufferId))
                .map(log.byOrigin()::countLost)
                .orElse(0L));
  }

  /** See {@link LogReader#chainHash}. The position must not be above the head. */
  public Optional<ByteString> chainHash(long position) {
    return reading(
        () -> {
          try (ChainWalk chain = new ChainWalk(log)) {
            return chain.hashAt(position);
          }
        });
  }

  public StoreStatistics statistics() {
    return reading(log.store()::statistics);
  }

  /** See {@link LogReader#files}. */
  public List<CheckedFile> files() {
    return reading(log.store()::files);
  }

  /** Every event up to a head, from a position on. */
  public EventCursor log(long fromPosition, Direction direction, long head) {
    return opening(() -> new LogCursor(log, head, fromPosition, direction));
  }

  /** A source's events up to a head, from a version on. */
  public EventCursor source(String source, long fromVersion, Direction direction, long head) {
    return opening(() -> new SourceCursor(log, head, source, fromVersion, direction));
  }

  /**
   * The events a filter matches up to a head, from a position on.
   *
   * @throws IllegalArgumentException if the filter has no item, or an item names no label
   */
  public EventCursor filter(Filter filter, long fromPosition, Direction direction, long head) {
    FilterItems.requireSelective(filter);
    return opening(() -> new FilterCursor(log, head, filter, fromPosition, direction));
  }

  private <T> T reading(Supplier<T> read) {
    return log.store().reading(read);
  }

  /** Retains the store and opens a cursor, which takes over that reference. */
  private EventCursor opening(Supplier<EventCursor> open) {
    log.store().retain();
    boolean opened = false;
    try {
      EventCursor cursor = open.get();
      opened = true;
      return cursor;
    } finally {
      if (!opened) {
        log.store().release();
      }
    }
  }
}
