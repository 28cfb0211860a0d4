package io.varve.statemachine.store.write;

import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.LabelReads;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.Label;
import io.varve.statemachine.store.column.NamesColumn;
import io.varve.statemachine.store.index.LabelsColumn;
import io.varve.statemachine.store.index.ListBlock;
import io.varve.statemachine.store.index.LongList;
import io.varve.statemachine.store.index.SecondChanceMap;
import io.varve.statemachine.store.rocksdb.Batch;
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

  private final LogColumns log;
  private final NamesColumn names;
  private final LabelsColumn labels;
  private final SecondChanceMap<Label, LabelEntry> cache;

  private long nextNumber;

  /**
   * Iterators for the current entry, opened lazily. There are several so that the labels of one
   * scope rarely reposition each other's iterator.
   */
  private final @Nullable LabelReads[] reads = new LabelReads[READS];

  LabelTable(LogColumns log, int capacity, long nextNumber) {
    this.log = log;
    this.names = log.names();
    this.labels = log.store().labels();
    this.cache = new SecondChanceMap<>(capacity);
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
    Label label = new Label(kind, value);
    LabelEntry entry = find(label);
    if (entry == null) {
      entry = new LabelEntry(nextNumber++);
      names.put(batch, label, entry.number());
      cache.put(label, entry);
    }
    if (entry.add(position)) {
      labels.add(entry, log.list(entry.number()), position, position);
    }
  }

  /** Removes ascending positions from a label's rows, and deletes the label if none remain. */
  void remove(Label label, LongList positions, Batch batch) {
    LabelEntry entry = find(label);
    if (entry == null) {
      return;
    }
    entry.forgetNewest();
    long list = log.list(entry.number());
    LabelReads rows = reads(entry.number());
    Set<Long> emptied = new HashSet<>();
    for (int next = 0; next < positions.size(); ) {
      ListBlock block = rows.holding(list, positions.get(next++));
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
              batch, list, new ListBlock(staying[0], staying, staying.length), 0, staying.length);
        }
        next = positions.countBelow(block.get(block.size() - 1) + 1);
      }
    }
    ListBlock newest = rows.atOrBefore(list, Long.MAX_VALUE);
    while (newest != null && emptied.contains(newest.start())) {
      newest = rows.atOrBefore(list, newest.start() - 1);
    }
    if (newest == null) {
      names.delete(batch, label);
      cache.remove(label);
    }
  }

  /** Walks a label's list backward. Valid while this entry is applied. */
  Walk backward(LabelKind kind, String value) {
    LabelEntry entry = find(new Label(kind, value));
    return entry == null ? Walk.empty() : position -> entry.floor(position, this::reads);
  }

  /** Called after the entry's batch is written. */
  void commit() {

    cache.trim();
    close();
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

  private @Nullable LabelEntry find(Label label) {
    LabelEntry cached = cache.get(label);
    if (cached != null) {
      return cached;
    }
    long number = names.number(label);
    if (number == 0) {
      return null;
    }
    LabelEntry loaded = new LabelEntry(number);
    cache.put(label, loaded);
    return loaded;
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

  int cached() {
    return cache.size();
  }
}
