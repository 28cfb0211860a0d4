package io.varve.statemachine.store.write;

import io.varve.proto.replicated.v1.StoredIndex;
import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.fields.FieldValues;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.column.IndexCounts;
import io.varve.statemachine.store.column.IndexesColumn;
import io.varve.statemachine.store.rocksdb.Batch;

/** The writer's view of one log's field indexes. Not thread-safe. */
public final class StagedIndexes {
  private final IndexesColumn column;
  private final LabelTable labels;
  private final Batch batch;
  private final IndexCounts counts;
  private FieldIndexes current;
  private boolean changed;

  StagedIndexes(LogColumns log, LabelTable labels, Batch batch) {
    this.column = log.indexes();
    this.labels = labels;
    this.batch = batch;
    this.current = log.fieldIndexes();
    this.counts = isEmpty() ? new IndexCounts() : column.counts(log.store().listReads());
  }

  FieldIndexes current() {
    return current;
  }

  boolean isEmpty() {
    return current.all().isEmpty();
  }

  /** Whether the current entry may have changed an index or its counts. */
  public boolean isChanged() {
    return changed;
  }

  /** Lists the event at the head. */
  void appended(StoredEvent event) {
    for (FieldIndex index : current.all()) {
      if (index.covers(event)) {
        index.forEachLabel(
            count(index, event, 1),
            label -> labels.add(LabelKind.FIELD, label, event.position(), batch));
      }
    }
  }

  /** Stops counting an event that is being erased or expired. */
  void removed(StoredEvent event) {
    counts.add(current, event, -1);
    changed |= !isEmpty();
  }

  /** Counts an event that enters an index (1) or leaves it (−1), and returns its values. */
  FieldValues count(FieldIndex index, StoredEvent event, int change) {
    FieldValues values = index.valuesOf(event);
    counts.add(index, values, change);
    changed = true;
    return values;
  }

  void put(StoredIndex.Builder index) {
    current = current.with(index.build());
    column.put(batch, current);
    changed = true;
  }

  void stage() {
    if (changed) {
      column.putCounts(batch, current, counts);
      changed = false;
    }
  }
}
