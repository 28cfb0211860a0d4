package io.varve.statemachine.store;

import io.varve.proto.features.Capability;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.index.ListColumn;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

/**
 * Decides when the in-memory index tails are written to the store, and rebuilds unwritten tails
 * from the events after a crash. Writer thread only.
 *
 * <p>From {@link Capability#INDEX_BLOCKS} on, tails accumulate over many entries, so that a row
 * holds many positions. At lower levels every entry writes one row per position.
 */
public final class ListTails {
  /** Limited because a lookup decodes the whole row. */
  public static final int POSITIONS_PER_ROW = 128;

  private final LogStore store;

  // With {@link #maxPositions}, bounds the tails' memory and how long their write blocks apply.
  private final long maxLists;
  private final long maxPositions;

  /** Bounds how much a recovery reads. */
  private final long maxEventBytes;

  /** For each non-default log with tails, the position up to which its rows are complete. */
  private final Map<Integer, Long> unlisted = new TreeMap<>();

  private long eventBytes;

  /** Recovers the tails. Their limits scale with the write buffer: 65,536 lists for 64 MiB. */
  public ListTails(LogStore store, StoreOptions options) {
    this.store = store;
    this.maxLists = options.writeBufferBytes() / 1_024;
    this.maxPositions = options.writeBufferBytes() / 256;
    this.maxEventBytes = options.writeBufferBytes() / 4;
    this.eventBytes = recover(store);
    this.unlisted.putAll(store.catalog().unlisted(store.scanReads()));
  }

  /**
   * Rebuilds the tails of a newly opened store.
   *
   * @return the bytes of events read
   */
  static long recover(LogStore store) {
    LogColumns first = store.defaultLog();
    long bytes = recover(first, first.meta().listedUpTo().orElse(first.state().head()));
    for (Map.Entry<Integer, Long> log : store.catalog().unlisted(store.scanReads()).entrySet()) {
      bytes += recover(store.log(log.getKey()), log.getValue());
    }
    return bytes;
  }

  private static long recover(LogColumns log, long listed) {
    if (listed >= log.state().head()) {
      return 0;
    }
    LogStore store = log.store();
    FieldIndexes indexes = log.fieldIndexes();
    Map<String, Long> sources = new HashMap<>();
    Map<Label, Long> labels = new HashMap<>();
    long bytes = 0;
    try (RowIterator events = log.events().rows(store.scanReads())) {
      for (events.seek(EventsColumn.key(listed + 1)); events.isValid(); events.next()) {
        StoredEvent event = StoredEvent.of(events.value());
        bytes += event.size();
        long source = sources.computeIfAbsent(event.source(), log.sources()::number);
        store.bySource().add(log.list(source), event.version(), event.position());
        for (Label label : Label.allOf(event, indexes)) {
          store
              .labels()
              .add(log.list(labels.computeIfAbsent(label, log.names()::number)), event.position());
        }
      }
    }
    return bytes;
  }

  /** Records that a non-default log has tails after a position. */
  public void growsAfter(Batch entry, int log, long position) {
    if (unlisted.putIfAbsent(log, position) == null) {
      store.catalog().putUnlisted(entry, log, position);
    }
  }

  /** Writes an entry's batch, and with it the tails if they are due. */
  public void write(Batch entry, int formatLevel, long head) {
    eventBytes += entry.out().size();
    ListColumn sources = store.bySource();
    ListColumn labels = store.labels();
    if (!Capability.INDEX_BLOCKS.isIn(formatLevel)
        || eventBytes >= maxEventBytes
        || sources.tails().lists() + labels.tails().lists() >= maxLists
        || sources.tails().positions() + labels.tails().positions() >= maxPositions) {
      writeWithTails(entry, formatLevel, head);
    } else {
      store.write(entry);
    }
  }

  /** Writes the tails now, between two entries. */
  public void writeNow() {
    if (store.bySource().tails().positions() > 0) {
      writeWithTails(new Batch(), store.formatLevel(), store.defaultLog().state().head());
    }
  }

  /** Writes the tails if they may hold positions up to this one: only rows can be modified. */
  public void writeUpTo(LogColumns log, long position) {
    long listed =
        log.number() == 0
            ? log.meta().listedUpTo().orElse(0)
            : unlisted.getOrDefault(log.number(), Long.MAX_VALUE);
    if (position > listed) {
      writeNow();
    }
  }

  private void writeWithTails(Batch batch, int formatLevel, long head) {
    boolean blocks = Capability.INDEX_BLOCKS.isIn(formatLevel);
    store.bySource().putTails(batch, blocks ? POSITIONS_PER_ROW : 1);
    store.labels().putTails(batch, blocks ? POSITIONS_PER_ROW : 1);
    if (blocks) {
      store.defaultLog().meta().putListedUpTo(batch, head);
    }
    unlisted.keySet().forEach(log -> store.catalog().deleteUnlisted(batch, log));
    unlisted.clear();
    store.write(batch);
    store.bySource().forgetTails();
    store.labels().forgetTails();
    eventBytes = 0;
  }
}
