package io.varve.statemachine.store.write;

import io.varve.proto.features.Capability;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.column.ExpiryMark;
import io.varve.statemachine.store.column.ExpiryMark.Owner;
import io.varve.statemachine.store.column.RemovalsColumn;
import io.varve.statemachine.store.read.ExpiryBounds;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;
import org.rocksdb.ReadOptions;

/** Raises a log's expiry marks for the events that one entry expires. */
final class StagedExpiryMarks {
  private final StagedLog staged;
  private final RemovalsColumn stored;
  private final ReadOptions reads;
  private final long newestBefore;
  private final boolean marksLabels;
  private final Map<ExpiryMark, Long> raised = new HashMap<>();

  StagedExpiryMarks(StagedLog staged) {
    this.staged = staged;
    this.stored = staged.columns().gone();
    this.reads = staged.columns().store().listReads();
    this.newestBefore = staged.newestExpired();
    this.marksLabels = Capability.LABEL_EXPIRY_MARKS.isIn(staged.formatLevel());
  }

  /** Must be called in log order. */
  void add(StoredEvent event) {
    Long position = event.position();
    raised.put(ExpiryMark.source(event.source()), position);
    if (event.isErased()
        || (event.type().equals(SystemType.NOTICE.type())
            && SystemSource.isReserved(event.source())
            && Capability.SYSTEM_EXPIRY_MARKS.isIn(staged.formatLevel()))) {
      return;
    }
    raised.put(ExpiryMark.eventType(event.type()), position);
    if (!event.sourceType().isEmpty()) {
      raised.put(ExpiryMark.sourceType(event.sourceType()), position);
    }
    if (marksLabels) {
      Owner owner = SystemSource.isBookkeeping(event.source()) ? Owner.SYSTEM : Owner.APPLICATION;
      owner
          .labels(event.streamType(), event.streamId(), event.tags())
          .forEach(mark -> raised.put(mark, position));
    }
  }

  /** For an event that has a value in an index, or is unindexable. Must be called in log order. */
  void addIndexed(FieldIndex index, StoredEvent event) {
    if (marksLabels && index.isReady()) {
      raised.put(ExpiryMark.index(index), event.position());
    }
  }

  void write() {
    if (marksLabels) {
      // Until a mark exists, reads use the bound that it starts from. So neither activation, a
      // move, a restore nor the end of a build has to create it.
      ExpiryBounds before = new ExpiryBounds(staged.columns(), reads);
      createIfAbsent(Owner.APPLICATION.floor(), before::ofApplication);
      createIfAbsent(Owner.SYSTEM.floor(), before::ofSystem);
      for (FieldIndex index : staged.indexes().all()) {
        if (index.isReady()) {
          createIfAbsent(ExpiryMark.index(index), () -> before.ofIndex(index));
        }
      }
    }
    // RocksDB seeks and inserts fastest in key order.
    raised.entrySet().stream()
        .sorted(Map.Entry.comparingByKey(Comparator.comparing(ExpiryMark::key)))
        .forEach(mark -> raise(mark.getKey(), mark.getValue()));
  }

  private void createIfAbsent(ExpiryMark mark, LongSupplier floor) {
    if (stored.findMark(mark, reads).isEmpty()) {
      long position = Math.min(floor.getAsLong(), newestBefore);
      stored.putMark(staged.batch(), mark, Math.max(position, raised.getOrDefault(mark, 0L)));
      raised.remove(mark);
    }
  }

  private void raise(ExpiryMark mark, long position) {
    // A restore by a release of level 4 can leave marks above the newest expired position.
    boolean isNewest =
        Capability.BOUNDED_EXPIRY_MARKS.isIn(staged.formatLevel()) && position > newestBefore;
    if (isNewest || position > stored.mark(mark, reads)) {
      stored.putMark(staged.batch(), mark, position);
    }
  }
}
