package io.varve.statemachine.store.restore;

import com.google.protobuf.ByteString;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.LogStore;
import io.varve.statemachine.store.column.MarksColumn;
import io.varve.statemachine.store.column.OriginName;
import io.varve.statemachine.store.column.OriginsColumn;
import io.varve.statemachine.store.read.CommittedLog;
import io.varve.statemachine.store.rocksdb.Batch;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * One log in the copy of a backup. Its repairs write to the store directly, so they come after the
 * last command that is applied to this log. Not thread-safe.
 */
public final class RestoredLog {
  private final LogColumns log;
  private final Batch batch = new Batch();

  public RestoredLog(LogStore store, int number) {
    this.log = store.log(number);
  }

  public RestoreCut cut() {
    return new RestoreCut(log);
  }

  /**
   * Keeps a device from resending events: all its numbers up to {@code last} that the log lacks
   * become voids. Those that nobody erased are marked as lost, which the device reports.
   *
   * @return whether a number was marked as lost, which needs format level 5
   */
  public boolean voidNumbers(OriginName name, long last, Set<Long> erased) {
    OriginsColumn.Value stored = log.origins().find(name);
    OriginsColumn.Value origin = stored.number() == 0 ? newOrigin() : stored;
    boolean lost = false;
    for (long number = origin.last() + 1; number <= last; number++) {
      if (erased.contains(number)) {
        log.byOrigin().put(batch, origin.number(), number, 0);
      } else {
        log.byOrigin().putLost(batch, origin.number(), number);
        lost = true;
      }
      log.store().writeIfLarge(batch);
    }
    // A cut, or an earlier erasure of a higher number, has marked these.
    erased.stream()
        .filter(number -> log.byOrigin().isLost(origin.number(), number))
        .forEach(number -> log.byOrigin().put(batch, origin.number(), number, 0));
    log.origins().put(batch, name, origin.number(), Math.max(origin.last(), last));
    log.store().writeAndClear(batch);
    return lost;
  }

  private OriginsColumn.Value newOrigin() {
    long number = log.origins().count() + 1;
    log.origins().putCount(batch, number);
    return new OriginsColumn.Value(number, 0);
  }

  /**
   * Points each key of a source at its newest event that is left. An event that was superseded when
   * it was erased may be its key's newest in the backup.
   */
  public void repairKeys(String source) {
    long number = log.sources().number(source);
    try (EventCursor events = new CommittedLog(log).source(source, 1, Direction.FORWARD)) {
      events.forEachRemaining(event -> {
        if (!event.key().isEmpty() && log.latest().find(number, event.key()) < event.position()) {
          log.latest().put(batch, number, event.key(), event.position());
          log.store().writeIfLarge(batch);
        }
      });
    }
    log.store().writeAndClear(batch);
  }

  /** Gives the marks of reactions within this log the name and the group ids of its copy. */
  public void renameMarks(String from, String to, UnaryOperator<ByteString> groupId) {
    log.marks()
        .forEachMark(
            log.store().wholeReads(),
            mark -> {
              if (mark.getLog().equals(from)) {
                log.marks().delete(batch, MarksColumn.key(mark).toByteArray());
                log.marks()
                    .put(
                        batch,
                        MarksColumn.key(
                            mark.toBuilder()
                                .setLog(to)
                                .setGroupId(groupId.apply(mark.getGroupId()))
                                .build()),
                        mark.getVersion());
                log.store().writeIfLarge(batch);
              }
            });
    log.store().writeAndClear(batch);
  }
}
