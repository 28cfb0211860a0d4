package io.varve.statemachine.store.read;

import io.varve.proto.v1.IndexState;
import io.varve.proto.v1.IndexStatus;
import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.condition.LabelKind;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.StoreView;
import io.varve.statemachine.store.column.IndexCounts;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** Describes a log's field indexes, from one snapshot. */
final class IndexStatuses {
  private static final int MAX_POSITIONS = 10;

  private IndexStatuses() {}

  static List<IndexStatus> of(LogColumns log, boolean withPositions) {
    long head = log.state().head();
    try (StoreView view = new StoreView(log.store());
        CommittedIndex labels = new CommittedIndex(log, view, head, Direction.BACKWARD)) {
      IndexCounts counts = log.indexes().counts(view.reads());
      List<IndexStatus> statuses = new ArrayList<>();
      for (FieldIndex index : log.indexes().read(view.reads()).all()) {
        IndexStatus.Builder status =
            progress(index)
                .setIndexedEvents(counts.indexed(index))
                .setUnindexableEvents(counts.unindexable(index));
        if (withPositions) {
          Walk unindexable = labels.label(LabelKind.FIELD, index.unindexableLabel());
          LongStream.iterate(
                  unindexable.seek(head), at -> at != Walk.NONE, at -> unindexable.seek(at - 1))
              .limit(MAX_POSITIONS)
              .forEach(status::addUnindexablePositions);
          status.setNewestExpired(new ExpiryBounds(log, view.reads()).ofIndex(index));
        }
        statuses.add(status.build());
      }
      return statuses;
    }
  }

  private static IndexStatus.Builder progress(FieldIndex index) {
    IndexStatus.Builder status =
        IndexStatus.newBuilder()
            .setDefinition(index.definition())
            .setRemainingPositions(index.remaining());
    return index.isDropped()
        ? status
            .setState(IndexState.INDEX_STATE_DROPPING)
            .setTotalPositions(index.stored().getDroppedAt() - 1)
        : status
            .setState(
                index.isBuilding() ? IndexState.INDEX_STATE_BUILDING : IndexState.INDEX_STATE_READY)
            .setTotalPositions(index.stored().getCreatedAt());
  }
}
