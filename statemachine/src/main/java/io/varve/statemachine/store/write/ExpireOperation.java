package io.varve.statemachine.store.write;

import io.varve.proto.replicated.v1.Expire;
import io.varve.proto.replicated.v1.Stretch;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.codec.ChainHasher;
import io.varve.statemachine.store.column.EventLocation;
import io.varve.statemachine.store.column.EventsColumn;
import io.varve.statemachine.store.column.Hole;
import io.varve.statemachine.store.column.RemovalsColumn;
import io.varve.statemachine.store.index.LongList;
import io.varve.statemachine.store.rocksdb.Batch;
import io.varve.statemachine.store.rocksdb.RowIterator;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;

/** Applies an {@link Expire} to a log. The entry changes nothing else. */
public final class ExpireOperation {
  /** The maximum number of positions per command. */
  public static final int MAX_POSITIONS = 4_096;

  /** A range tombstone slows every read until flushed, so shorter ranges use point deletes. */
  private static final int MIN_RANGE = 256;

  /** The expiring events of one source. */
  private static final class Loss {
    final LongList versions = new LongList();
    final SourceEntry source;

    Loss(SourceEntry source) {
      this.source = source;
    }
  }

  private final StagedLog staged;
  private final LogColumns log;
  private final Batch batch;
  private final ReadOptions reads;
  private final DerivedRows derived;
  private final RemovalTotals before;
  private final Map<String, Loss> bySource = new HashMap<>();

  private final StagedExpiryMarks marks;

  private long count;
  private long bytes;
  private long newest;

  /** The hole being built, which the next range may extend. */
  private @Nullable Hole open;

  private ExpireOperation(StagedLog staged) {
    this.staged = staged;
    this.log = staged.columns();
    this.batch = staged.batch();
    this.reads = log.store().listReads();
    this.marks = new StagedExpiryMarks(staged);
    this.derived = new DerivedRows(staged, marks::addIndexed);
    this.before = log.totals();
  }

  /**
   * Removes events, skipping those that have already expired.
   *
   * @return the total size of the removed records in bytes
   */
  public static long apply(StagedLog log, List<Stretch> stretches) {
    if (!areWellFormed(stretches, log.head())) {
      return 0;
    }
    log.listUpTo(stretches.get(stretches.size() - 1).getLast());
    ExpireOperation expiring = new ExpireOperation(log);
    expiring.remove(stretches);
    return expiring.bytes;
  }

  private static boolean areWellFormed(List<Stretch> stretches, long head) {
    long before = 0;
    long positions = 0;
    for (Stretch stretch : stretches) {
      if (stretch.getFirst() <= before
          || stretch.getLast() < stretch.getFirst()
          || stretch.getLast() > head
          || !hasHashes(stretch)) {
        return false;
      }
      before = stretch.getLast();
      positions += stretch.getLast() - stretch.getFirst() + 1;
    }
    return positions > 0 && positions <= MAX_POSITIONS;
  }

  static boolean hasHashes(Stretch stretch) {
    return stretch.getHashBefore().size() == ChainHasher.BYTES
        && stretch.getHashAfter().size() == ChainHasher.BYTES;
  }

  private void remove(List<Stretch> stretches) {
    log.locations().forgetUpTo(batch, staged.idsForgottenUpTo(), reads);
    try (RowIterator events = log.events().rows(log.store().scanReads());
        RemovalsColumn.Holes holes = log.gone().holes(reads)) {
      for (Stretch stretch : stretches) {
        remove(stretch, events, holes);
      }
    }
    closeHole();
    derived.remove();
    removeFromSources();
    marks.write();
    staged.removed(before.and(new RemovalTotals(count, newest, 0, 0, 0)));
  }

  /** Visits the lists in key order, in which RocksDB seeks and inserts fastest. */
  private void removeFromSources() {
    List<Loss> losses = new ArrayList<>(bySource.values());
    losses.sort(Comparator.comparingLong(loss -> loss.source.number()));
    losses.forEach(loss -> staged.sources().remove(loss.source, loss.versions, batch));
  }

  private void remove(Stretch stretch, RowIterator events, RemovalsColumn.Holes holes) {
    List<Hole> touching = new ArrayList<>();
    for (Optional<Hole> hole = holes.atOrAfter(stretch.getFirst() - 1);
        hole.isPresent() && hole.get().first() <= stretch.getLast() + 1;
        hole = holes.after(hole.get().last())) {
      touching.add(hole.get());
    }
    long next = stretch.getFirst();
    for (Hole hole : touching) {
      removeEvents(next, hole.first() - 1, events);
      next = Math.max(next, hole.last() + 1);
    }
    long recorded = removeEvents(next, stretch.getLast(), events);

    Hole whole =
        new Hole(
            stretch.getFirst(),
            stretch.getLast(),
            recorded,
            stretch.getHashBefore(),
            stretch.getHashAfter());
    if (open != null && open.last() + 1 >= whole.first()) {
      whole = whole.with(open);
    } else {
      closeHole();
    }
    for (Hole hole : touching) {
      log.gone().delete(batch, hole);
      whole = whole.with(hole);
    }
    open = whole;
    log.meta().deleteChainHashes(batch, stretch.getFirst(), stretch.getLast());
  }

  /** Removes a range of existing events; returns the last one's recorded time, or 0 if empty. */
  private long removeEvents(long first, long last, RowIterator events) {
    List<EventLocation> locations = new ArrayList<>();
    boolean asRange = last - first + 1 >= MIN_RANGE;
    for (long position = first; position <= last; position++) {
      if (position == first) {
        events.seek(EventsColumn.key(first));
      } else {
        events.next();
      }
      StoredEvent event =
          events.isValid() ? StoredEvent.at(position, events.value()) : log.events().get(position);
      take(event);
      locations.add(EventLocation.of(event));
      if (!asRange) {
        log.events().delete(batch, EventsColumn.key(position));
      }
    }
    if (asRange) {
      log.events().deleteRange(batch, EventsColumn.key(first), EventsColumn.key(last + 1));
    }
    if (last > staged.idsForgottenUpTo()) {
      log.locations().put(batch, last, locations);
    }
    return locations.isEmpty() ? 0 : locations.get(locations.size() - 1).recordedMicros();
  }

  private void take(StoredEvent event) {
    derived.add(event);
    marks.add(event);
    Loss loss =
        bySource.computeIfAbsent(event.source(), name -> new Loss(staged.sources().find(name)));
    loss.versions.add(event.version());
    long origin = event.isErased() ? Stub.of(event).origin() : derived.origin(event);
    if (origin != 0) {
      long sequence = event.isErased() ? Stub.of(event).sequence() : event.clientSequence();
      log.byOrigin().delete(batch, log.byOrigin().key(origin, sequence));
    }
    count++;
    bytes += event.size();
    newest = event.position();
  }

  private void closeHole() {
    if (open != null) {
      log.gone().put(batch, open);
    }
  }
}
