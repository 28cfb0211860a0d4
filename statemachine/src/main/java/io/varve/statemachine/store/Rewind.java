package io.varve.statemachine.store;

import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.Set;
import java.util.function.LongUnaryOperator;

/**
 * Takes a log back to an earlier position, as if nothing had landed after it. It is written in
 * several batches: what a kill leaves is neither the one log nor the other. The store must not be
 * in use.
 *
 * <p>Voids have no position. Those between the last event of an origin that stays and its first one
 * that goes stay: a number that its client gave up is never used for an event.
 */
final class Rewind {

  private static final int BATCH_BYTES = 4 << 20;
  private static final byte[] AFTER_ALL = Keys.of(Long.MAX_VALUE);

  private final LogColumns log;
  private final long position;
  private final VersionReads versions;
  private final Batch batch = new Batch();

  private Rewind(LogColumns log, VersionReads versions, long position) {
    this.versions = versions;
    this.log = log;
    this.position = position;
  }

  /**
   * Takes back a store whose lists are written up to its head.
   *
   * @param position from 0 to the head
   */
  static void to(LogColumns log, long position) {
    if (position < log.state().head()) {
      try (VersionReads versions = new VersionReads(log)) {
        new Rewind(log, versions, position).run();
      }
    }
  }

  private void run() {
    StoreState before = log.state();
    ByteString chainHash = new CommittedLog(log).chainHash(position);
    long recorded = position == 0 ? 0 : log.events().get(position).recordedMicros();
    // Both are numbered in the order in which they begin in the log.
    long nextSource = firstNew(before.nextSource(), source -> versions.find(source, 1));
    long nextLabel;
    try (LabelReads lists = new LabelReads(log)) {
      nextLabel = firstNew(before.nextLabel(), label -> lists.ceiling(label, 1));
    }
    origins();
    latest(nextSource);
    cut(log.store().bySource());
    cut(log.store().labels());
    if (log.meta().listedUpTo().isPresent()) {
      log.meta().putListedUpTo(batch, position);
    }
    names(nextSource, nextLabel);
    log.appends().put(batch, log.appends().lastRowUpTo(position, log.store().scanReads()), true);
    log.appends().deleteRange(batch, Keys.of(position + 1), AFTER_ALL);
    log.events().deleteRange(batch, Keys.of(position + 1), AFTER_ALL);
    log.meta().deleteChainHashes(batch, position);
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
    write();
    if (log.number() != 0) {
      appendIds();
    }
  }

  /** An id that was used again above the position names its earlier append once more. */
  private void appendIds() {
    log.appends()
        .forEachAfter(
            0,
            log.store().scanReads(),
            append -> {
              log.appendIds().put(batch, append);
              writeIfLarge();
            });
    write();
  }

  /**
   * The lowest number whose list begins above the position.
   *
   * @param next the number that the next new list gets
   * @param beginning the first position of the list with a number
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

  // ---- which number of an origin is the last

  private void origins() {
    // An origin is numbered when its first event or void lands: up to the last that has an event
    // that stays, all were there.
    long[] count = {0};
    forEachOrigin(
        (key, kept) -> {
          if (kept.number() > count[0] && hasEventThatStays(kept.number())) {
            count[0] = kept.number();
          }
        });
    forEachOrigin((key, kept) -> shorten(key, kept, count[0]));
    log.origins().putCount(batch, count[0]);
  }

  private interface OriginAction {
    void accept(byte[] key, OriginsColumn.Value kept);
  }

  private void forEachOrigin(OriginAction action) {
    log.origins()
        .forEach(
            log.store().wholeReads(),
            (key, value) -> {
              if (!OriginsColumn.isCount(key)) {
                action.accept(key, OriginsColumn.decode(value));
              }
            });
  }

  private boolean hasEventThatStays(long origin) {
    try (Rows numbers = log.byOrigin().rows(log.store().listReads())) {
      for (numbers.seek(log.byOrigin().key(origin, 1)); numbers.isValid(); numbers.next()) {
        if (ByOriginColumn.origin(numbers.key()) != origin) {
          return false;
        }
        long at = Keys.first(numbers.value());
        if (at != 0) {
          return at <= position;
        }
      }
      return false;
    }
  }

  private void shorten(byte[] key, OriginsColumn.Value kept, long count) {
    long origin = kept.number();
    long last = origin > count ? 0 : lastThatStays(origin, kept.last());
    if (last == kept.last()) {
      return;
    }
    if (last == 0) {
      log.origins().delete(batch, key);
    } else {
      log.origins().put(batch, OriginName.of(key), origin, last);
    }
    log.byOrigin()
        .deleteRange(
            batch,
            log.byOrigin().key(origin, last + 1),
            log.byOrigin().key(origin, kept.last() + 1));
    writeIfLarge();
  }

  private long lastThatStays(long origin, long newest) {
    long last = newest;
    for (long number = newest; number > 0; number--) {
      long at = log.byOrigin().position(origin, number);
      if (at > position) {
        last = number - 1;
      } else if (at > 0) {
        break;
      }
    }
    return last;
  }

  // ---- the newest event of each key

  private void latest(long nextSource) {
    // The keys of one source at a time.
    Set<String> overwritten = new HashSet<>();
    long source = 0;
    try (Rows rows = log.latest().rows(log.store().wholeReads())) {
      for (rows.seekToFirst(); rows.isValid(); rows.next()) {
        byte[] key = rows.key();
        if (LatestColumn.source(key) != source) {
          findEarlier(source, overwritten);
          source = LatestColumn.source(key);
        }
        if (Keys.first(rows.value()) > position) {
          log.latest().delete(batch, key);
          if (source < nextSource) {
            overwritten.add(LatestColumn.key(key));
          }
        }
      }
    }
    findEarlier(source, overwritten);
  }

  /** Goes back through a source's events until all of the keys are found. */
  private void findEarlier(long source, Set<String> keys) {
    if (!keys.isEmpty()) {
      long version = versions.version(source, position);
      for (; version > 0 && !keys.isEmpty(); version--) {
        long at = versions.position(source, version);
        String key = log.events().get(at).key();
        if (keys.remove(key)) {
          log.latest().put(batch, source, key, at);
        }
      }
      keys.clear();
    }
    writeIfLarge();
  }

  // ---- lists, and the names they are found by

  private void cut(ListColumn lists) {
    lists.forEach(
        KeyRange.lists(log.number()),
        log.store().wholeReads(),
        (key, row) -> {
          lists.cut(batch, key, row, position);
          writeIfLarge();
        });
  }

  private void names(long nextSource, long nextLabel) {
    deleteFrom(nextSource, log.sources());
    deleteFrom(nextLabel, log.names());
    deleteFrom(position + 1, log.appendIds());
  }

  /** Deletes the names whose numbers are at least this. */
  private void deleteFrom(long number, Column names) {
    names.forEach(
        log.store().wholeReads(),
        (name, value) -> {
          if (Keys.first(value) >= number) {
            names.delete(batch, name);
            writeIfLarge();
          }
        });
  }

  private void writeIfLarge() {
    if (batch.out().size() > BATCH_BYTES) {
      write();
    }
  }

  private void write() {
    log.store().write(batch);
    batch.clear();
  }
}
