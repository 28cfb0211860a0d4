package io.varve.statemachine.store.restore;

import com.google.protobuf.ByteString;
import io.varve.sources.SystemType;
import io.varve.sources.TimerRecords;
import io.varve.statemachine.Notice;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.store.LabelReads;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.StoredIds;
import io.varve.statemachine.store.VersionReads;
import io.varve.statemachine.store.column.ByOriginColumn;
import io.varve.statemachine.store.column.ExpiryMark;
import io.varve.statemachine.store.column.Hole;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.column.LatestColumn;
import io.varve.statemachine.store.column.OriginName;
import io.varve.statemachine.store.column.OriginsColumn;
import io.varve.statemachine.store.column.RemovalsColumn;
import io.varve.statemachine.store.column.StoreState;
import io.varve.statemachine.store.index.Gap;
import io.varve.statemachine.store.index.ListColumn;
import io.varve.statemachine.store.read.CommittedLog;
import io.varve.statemachine.store.read.TimerScans;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.Column;
import io.varve.statemachine.store.rocksdb.KeyRange;
import io.varve.statemachine.store.rocksdb.Keys;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;

/**
 * Truncates a log at a position, as if nothing had committed after it. Not atomic: a crash leaves
 * the log inconsistent. The store must not be in use.
 *
 * <p>Voids have no position. Those between an origin's last kept event and its first discarded one
 * are kept, since a sequence number that the client gave up is never used for an event.
 */
final class Rewind {

  private static final byte[] AFTER_ALL = Keys.of(Long.MAX_VALUE);

  private final LogColumns log;
  private final long position;
  private final VersionReads versions;
  private final Batch batch = new Batch();
  private long firstUnnoticed;
  private final Set<String> lackingKeys = new TreeSet<>();
  private final Map<OriginName, Long> cutOrigins = new HashMap<>();

  /**
   * Whether expired sequence numbers, whose positions are unknown, are kept. They are if they may
   * precede the cut, so that they never commit again.
   */
  private final boolean expiredStay;

  private Rewind(LogColumns log, VersionReads versions, long position) {
    try (RemovalsColumn.Holes holes = log.gone().holes(log.store().scanReads())) {
      this.expiredStay = holes.atOrBefore(position).isPresent();
    }
    this.versions = versions;
    this.log = log;
    this.position = position;
    this.firstUnnoticed = position + 1;
  }

  /**
   * The state that a rewind could not reconstruct.
   *
   * @param firstUnnoticed the first stub whose notice was cut off; above the position if none
   * @param lackingKeys sources in which a key's value at the position may have expired
   * @param cutOrigins the origins that lost sequence numbers, each with its former last one
   */
  record Remarks(long firstUnnoticed, List<String> lackingKeys, Map<OriginName, Long> cutOrigins) {}

  /**
   * Rewinds a log whose index tails have been written.
   *
   * @param position from 0 to the head; within a hole, only its last position
   */
  static Remarks to(LogColumns log, long position) {
    try (VersionReads versions = new VersionReads(log)) {
      Rewind rewind = new Rewind(log, versions, position);
      if (position < log.state().head()) {
        rewind.run();
      }
      return new Remarks(
          rewind.firstUnnoticed, List.copyOf(rewind.lackingKeys), Map.copyOf(rewind.cutOrigins));
    }
  }

  private void run() {
    StoreState before = log.state();
    ByteString chainHash = new CommittedLog(log).chainHash(position).orElseThrow();
    long recorded =
        position == 0
            ? 0
            : log.hole(position)
                .map(Hole::recordedMicros)
                .orElseGet(() -> log.events().get(position).recordedMicros());
    // Sources are numbered in the order of their first events.
    long nextSource =
        firstNew(
            before.nextSource(),
            source ->
                versions
                    .gap(source, 1)
                    .map(Gap::firstPosition)
                    .orElseGet(() -> versions.find(source, 1)));
    IndexRewind.to(log, position, batch);
    long nextLabel = deleteLabels();
    gone();
    origins();
    latest(nextSource);
    cut(log.store().bySource());
    cut(log.store().labels());
    if (log.meta().listedUpTo().isPresent()) {
      log.meta().putListedUpTo(batch, position);
    }
    deleteNames(log.sources(), source -> source >= nextSource);
    // An append that is cut loses its id, although its first positions stay as a hole.
    long wholeUpTo =
        new RestoreCut(log)
            .appendAcross(position)
            .map(cut -> cut.firstPosition() - 1)
            .orElse(position);
    deleteNames(log.appendIds(), first -> first > wholeUpTo);
    log.locations().deleteRange(batch, Keys.of(position + 1), AFTER_ALL);
    log.appends().put(batch, log.appends().lastRowUpTo(wholeUpTo, log.store().scanReads()), true);
    log.appends().deleteRange(batch, Keys.of(wholeUpTo + 1), AFTER_ALL);
    log.events().deleteRange(batch, Keys.of(position + 1), AFTER_ALL);
    log.meta().deleteChainHashes(batch, position);
    log.meta()
        .sharesFrom()
        .ifPresent(from -> log.meta().putSharesFrom(batch, Math.min(from, position + 1)));
    StoreState after =
        new StoreState(
            before.appliedTerm(),
            before.appliedIndex(),
            position,
            recorded,
            nextSource,
            nextLabel,
            chainHash);
    log.meta().putState(batch, after);
    log.store().writeAndClear(batch);
    if (log.number() != 0) {
      appendIds();
    }
    if (log.timers().state().isPresent()) {
      timers();
    }
  }

  /** Rebuilds the index of pending timers from the records that are left. */
  private void timers() {
    log.timers().clear(batch);
    TimerState[] state = {TimerState.NONE};
    TimerScans.forEachRecorded(
        log,
        slot -> {
          log.timers().put(batch, slot);
          state[0] = state[0].plus(slot);
          log.store().writeIfLarge(batch);
        });
    log.timers().put(batch, state[0]);
    log.store().writeAndClear(batch);
  }

  /** Deletes the labels that no event has any more, and returns the next free number. */
  private long deleteLabels() {
    long[] highest = {0};
    try (LabelReads lists = new LabelReads(log)) {
      deleteNames(
          log.names(),
          label -> {
            boolean unused = lists.floor(label, position) == 0;
            highest[0] = unused ? highest[0] : Math.max(highest[0], label);
            return unused;
          });
    }
    return highest[0] + 1;
  }

  /** Points ids that were reused after the cut back at their earlier appends. */
  private void appendIds() {
    StoredIds ids = new StoredIds(log);
    log.appends()
        .forEachBetween(
            0,
            Long.MAX_VALUE,
            log.store().scanReads(),
            append -> {
              if (ids.hasRow(append)) {
                log.appendIds().put(batch, append);
                log.store().writeIfLarge(batch);
              }
            });
    log.store().writeAndClear(batch);
  }

  /**
   * The lowest number of a list that starts after the cut.
   *
   * @param next the next unused list number
   * @param beginning maps a list number to its first position
   */
  private long firstNew(long next, LongUnaryOperator beginning) {
    long low = 1;
    long high = next;
    while (low < high) {
      long middle = low + (high - low) / 2;
      if (beginning.applyAsLong(middle) > position) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  // ---- Erased and expired events

  private void gone() {
    RemovalTotals gone = log.totals();
    if (gone.equals(RemovalTotals.NOTHING)) {
      return;
    }
    if (TimerRecords.TYPES.stream()
        .anyMatch(type ->
            log.gone().mark(ExpiryMark.eventType(type), log.store().listReads()) >= position)) {
      // A timer that finished after the cut may have left no record at all.
      lackingKeys.add(TimerRecords.SOURCES);
    }
    long expired = gone.expired();
    try (RemovalsColumn.Holes holes = log.gone().holes(log.store().scanReads())) {
      for (Optional<Hole> hole = holes.after(position);
          hole.isPresent();
          hole = holes.after(hole.get().last())) {
        expired -= hole.get().last() - hole.get().first() + 1;
        log.gone().delete(batch, hole.get());
        log.store().writeIfLarge(batch);
      }
      long newestExpired = holes.atOrBefore(position).map(Hole::last).orElse(0L);
      log.gone()
          .put(
              batch,
              new RemovalTotals(
                  expired,
                  newestExpired,
                  gone.erased() - cutNotices(),
                  Math.min(position, gone.newestErased()),
                  Math.min(position, gone.newestUnprovable())));
      log.gone()
          .lowerMarks(batch, newestExpired, log.store().wholeReads(), log.store()::writeIfLarge);
    }
  }

  /** Finds the first stub that loses its notice. Returns how many stubs are cut with theirs. */
  private long cutNotices() {
    long cutStubs = 0;
    long notices = log.names().number(new Label(LabelKind.EVENT_TYPE, SystemType.NOTICE.type()));
    try (LabelReads list = new LabelReads(log)) {
      for (long at = list.ceiling(notices, position + 1);
          at != 0;
          at = list.ceiling(notices, at + 1)) {
        for (long erased : Notice.positions(log.events().get(at))) {
          firstUnnoticed = Math.min(firstUnnoticed, erased);
          cutStubs += erased > position ? 1 : 0;
        }
      }
    }
    return cutStubs;
  }

  // ---- Origins

  private void origins() {
    // Origins are numbered when their first event or void commits, so all up to the last one with a
    // kept event existed at the cut.
    long[] count = {0};
    forEachOrigin((key, kept) -> {
      if (kept.number() > count[0] && hasEventThatStays(kept.number(), kept.last())) {
        count[0] = kept.number();
      }
    });
    forEachOrigin((key, kept) -> shorten(key, kept, count[0]));
    log.origins().putCount(batch, count[0]);
  }

  private void forEachOrigin(BiConsumer<byte[], OriginsColumn.Value> action) {
    log.origins()
        .forEach(
            log.store().wholeReads(),
            (key, value) -> {
              if (!OriginsColumn.isCount(key)) {
                action.accept(key, OriginsColumn.decode(value));
              }
            });
  }

  private boolean hasEventThatStays(long origin, long newest) {
    for (long number = 1; number <= newest; number++) {
      long at = log.byOrigin().position(origin, number);
      if (at != 0) {
        return at == ByOriginColumn.EXPIRED ? expiredStay : at <= position;
      }
    }
    return false;
  }

  private void shorten(byte[] key, OriginsColumn.Value kept, long count) {
    long origin = kept.number();
    long last = origin > count ? 0 : lastThatStays(origin, kept.last());
    if (last == kept.last()) {
      return;
    }
    cutOrigins.put(OriginName.of(key), kept.last());
    if (origin > count) {
      log.origins().delete(batch, key);
    } else {
      log.origins().put(batch, OriginName.of(key), origin, last);
    }
    log.byOrigin()
        .deleteRange(
            batch,
            log.byOrigin().key(origin, last + 1),
            log.byOrigin().key(origin, kept.last() + 1));
    log.store().writeIfLarge(batch);
  }

  private long lastThatStays(long origin, long newest) {
    long last = newest;
    long above = newest + 1;
    try (RowIterator numbers = log.byOrigin().rows(log.store().listReads())) {
      for (numbers.seekForPrev(log.byOrigin().key(origin, newest));
          numbers.isValid() && ByOriginColumn.origin(numbers.key()) == origin;
          numbers.previous()) {
        long number = Keys.second(numbers.key());
        long at = Keys.first(numbers.value());
        if (!expiredStay && number + 1 < above) {
          last = number;
        }
        above = number;
        if (at > position) {
          last = number - 1;
        } else if (at > 0) {
          break;
        }
      }
    }
    return last;
  }

  // ---- The newest event of each key

  private void latest(long nextSource) {
    // The keys of one source at a time.
    Set<String> overwritten = new HashSet<>();
    long source = 0;
    String name = "";
    try (RowIterator rows = log.latest().rows(log.store().wholeReads())) {
      for (rows.seekToFirst(); rows.isValid(); rows.next()) {
        byte[] key = rows.key();
        if (LatestColumn.source(key) != source) {
          findEarlier(source, name, overwritten);
          source = LatestColumn.source(key);
        }
        if (Keys.first(rows.value()) > position) {
          log.latest().delete(batch, key);
          if (source < nextSource) {
            overwritten.add(LatestColumn.key(key));
            name = log.events().get(Keys.first(rows.value())).source();
          }
        }
      }
    }
    findEarlier(source, name, overwritten);
  }

  /** Scans a source backward from the cut for the newest event of each of the keys. */
  private void findEarlier(long source, String name, Set<String> keys) {
    if (!keys.isEmpty()) {
      long version = versions.version(source, position);
      for (; version > 0 && !keys.isEmpty(); version--) {
        long at = versions.find(source, version);
        if (at == 0) {
          if (!TimerRecords.areIn(name)) {
            lackingKeys.add(name);
          }
          version = versions.requireGap(source, version).firstVersion();
          continue;
        }
        String key = log.events().get(at).key();
        if (keys.remove(key)) {
          log.latest().put(batch, source, key, at);
        }
      }
      keys.clear();
    }
    log.store().writeIfLarge(batch);
  }

  // ---- Posting lists and their names

  private void cut(ListColumn lists) {
    lists.forEach(
        KeyRange.lists(log.number()),
        log.store().wholeReads(),
        (key, row) -> {
          lists.cut(batch, key, row, position);
          log.store().writeIfLarge(batch);
        });
  }

  /** Deletes the rows whose numeric value matches the predicate. */
  private void deleteNames(Column names, LongPredicate goes) {
    names.forEach(
        log.store().wholeReads(),
        (name, value) -> {
          if (goes.test(Keys.first(value))) {
            names.delete(batch, name);
            log.store().writeIfLarge(batch);
          }
        });
  }
}
