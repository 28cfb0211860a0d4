package io.varve.statemachine.store.write;

import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.LabelReads;
import io.varve.statemachine.store.ListTails;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.index.LabelsColumn;
import io.varve.statemachine.store.index.ListBlock;
import io.varve.statemachine.store.index.LongList;
import io.varve.statemachine.store.rocksdb.Batch;
import java.util.Arrays;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The writer's view of all labels: a cache over the store, including the changes of the entry being
 * applied. Not thread-safe.
 */
final class LabelTable {

  private static final int READS = 8;

  // A label's cached values: its number, 0 if it has none, and its lazily loaded newest position.
  private static final int NUMBER = 0;
  private static final int NEWEST = 1;

  private final LogColumns log;
  private final NamesColumn names;
  private final LabelsColumn labels;
  private final NameCache cache;

  private long nextNumber;

  /**
   * Iterators for the current entry, opened lazily. There are several so that the labels of one
   * scope rarely reposition each other's iterator.
   */
  private final @Nullable LabelReads[] reads = new LabelReads[READS];

  LabelTable(LogColumns log, NameCache cache, long nextNumber) {
    this.log = log;
    this.names = log.names();
    this.labels = log.store().labels();
    this.cache = cache;
    this.nextNumber = nextNumber;
  }

  long nextNumber() {
    return nextNumber;
  }

  /** Adds an event to a label's list, unless the label is empty or already lists the event. */
  void add(LabelKind kind, String value, long position, Batch batch) {
    if (value.isEmpty()) {
      return;
    }
    NameCache.Entry entry = findOrCreate(kind, value, batch);
    if (entry.get(NEWEST) != position) {
      entry.set(NEWEST, position);
      labels.add(log.list(entry.get(NUMBER)), position);
    }
  }

  /** Writes rows for descending positions that precede all of a label's list. */
  void prepend(LabelKind kind, String value, LongList descending, Batch batch) {
    long list = log.list(findOrCreate(kind, value, batch).get(NUMBER));
    long[] positions = new long[descending.size()];
    Arrays.setAll(positions, i -> descending.get(positions.length - 1 - i));
    labels.putRows(
        batch,
        list,
        new ListBlock(positions[0], positions, 0, positions.length),
        ListTails.POSITIONS_PER_ROW);
  }

  private NameCache.Entry findOrCreate(LabelKind kind, String value, Batch batch) {
    NameCache.Entry entry = find(kind, value);
    if (entry.get(NUMBER) == 0) {
      entry.set(NUMBER, nextNumber++);
      names.put(batch, new Label(kind, value), entry.get(NUMBER));
    }
    return entry;
  }

  /** Removes ascending positions from a label's rows, and deletes the label if none remain. */
  void remove(Label label, LongList positions, Batch batch) {
    NameCache.Entry entry = find(label.kind(), label.value());
    long number = entry.get(NUMBER);
    if (number == 0) {
      return;
    }

    long list = log.list(number);
    LabelReads rows = reads(number);
    Set<Long> emptied = new HashSet<>();
    for (int next = 0; next < positions.size(); ) {
      ListBlock block = rows.holdingOldest(list, positions.get(next++));
      if (block != null) {
        long[] staying =
            IntStream.range(0, block.size())
                .mapToLong(block::get)
                .filter(at -> !positions.hasAny(at, at))
                .toArray();
        labels.delete(batch, list, block);
        if (staying.length == 0) {
          emptied.add(block.start());
        } else {
          labels.put(
              batch,
              list,
              new ListBlock(staying[0], staying, 0, staying.length),
              0,
              staying.length);
        }
        next = positions.countBelow(block.get(block.size() - 1) + 1);
      }
    }
    if (entry.get(NEWEST) > positions.last()) {
      return;
    }
    entry.set(NEWEST, NameCache.UNKNOWN);
    ListBlock newest = rows.atOrBefore(list, Long.MAX_VALUE);
    while (newest != null && emptied.contains(newest.start())) {
      newest = rows.atOrBefore(list, newest.start() - 1);
    }
    if (newest == null) {
      names.delete(batch, label);
      entry.set(NUMBER, 0);
    }
  }

  /** Walks a label's list backward. Valid while this entry is applied. */
  Walk backward(LabelKind kind, String value) {
    NameCache.Entry entry = find(kind, value);
    return entry.get(NUMBER) == 0 ? Walk.empty() : position -> floor(entry, position);
  }

  /** A label's newest position at or below a bound; 0 if there is none. */
  private long floor(NameCache.Entry label, long bound) {
    long number = label.get(NUMBER);
    if (label.get(NEWEST) == NameCache.UNKNOWN) {
      label.set(NEWEST, reads(number).floor(number, Long.MAX_VALUE));
    }
    return label.get(NEWEST) <= bound ? label.get(NEWEST) : reads(number).floor(number, bound);
  }

  /** Closes the open iterators. */
  void close() {
    for (int i = 0; i < READS; i++) {
      LabelReads opened = reads[i];
      if (opened != null) {
        opened.close();
        reads[i] = null;
      }
    }
  }

  private NameCache.Entry find(LabelKind kind, String value) {
    NameCache.Entry entry = cache.find(log.number(), kind.code(), value);
    if (entry.get(NUMBER) == NameCache.UNKNOWN) {
      entry.set(NUMBER, names.number(new Label(kind, value)));
    }
    return entry;
  }

  private LabelReads reads(long label) {
    int at = (int) (label % READS);
    LabelReads opened = reads[at];
    if (opened == null) {
      opened = new LabelReads(log);
      reads[at] = opened;
    }
    return opened;
  }
}
