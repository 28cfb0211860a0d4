package io.varve.node.groups;

import io.grpc.Status;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.LogNames;
import io.varve.statemachine.AppendOutcome;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/**
 * Writes to the groups log and numbers deliveries for one leader. A new journal first writes a
 * fencing record; its later writes commit only if no other journal has started since. Not
 * thread-safe.
 *
 * <p>Methods block. After any failure, discard all state loaded under this journal.
 */
final class GroupJournal {
  /**
   * Numbers start at the current time in microseconds, so they increase across restores as long as
   * reservations stay close to the clock.
   */
  private static final long RESERVED_AT_A_TIME = 100_000;

  private static final int APPEND_BYTES = 1 << 20;
  private static final int APPEND_EVENTS = 1_000;

  private final LeaderContext leader;
  private final GroupRecords records;

  private long fence;
  private long lastNumber;
  private long reserved;

  /** Fences earlier journals. The leader must have caught up. */
  GroupJournal(LeaderContext leader, GroupRecords records) {
    this.leader = leader;
    this.records = records;
    this.fence = records.own().version(GroupRecords.NUMBERS);
    this.lastNumber =
        Math.max(records.reservedNumbers(), ChronoUnit.MICROS.between(Instant.EPOCH, leader.now()));
    reserve();
  }

  GroupRecords records() {
    return records;
  }

  /** Returns a delivery number that may be sent after the next {@link #commit}. */
  long nextNumber() {
    return ++lastNumber;
  }

  /** Durably continues the delivery numbers above another cluster's. */
  void skipNumbersUpTo(long number) {
    lastNumber = Math.max(lastNumber, number);
    commit(List.of());
  }

  /** Makes events durable, in order. Given none, verifies that this journal is not fenced. */
  void commit(List<NewEvent> events) {
    if (lastNumber > reserved) {
      reserve();
    } else if (events.isEmpty()) {
      leader.requireLead();
      if (records.own().version(GroupRecords.NUMBERS) != fence) {
        throw superseded();
      }
    }
    int from = 0;
    int bytes = 0;
    for (int i = 0; i < events.size(); i++) {
      int size = events.get(i).getSerializedSize();
      if (i > from && (bytes + size > APPEND_BYTES || i - from == APPEND_EVENTS)) {
        append(events.subList(from, i));
        from = i;
        bytes = 0;
      }
      bytes += size;
    }
    if (from < events.size()) {
      append(events.subList(from, events.size()));
    }
  }

  private void reserve() {
    reserved = lastNumber + RESERVED_AT_A_TIME;
    append(List.of(GroupRecords.reserved(reserved)));
    fence++;
  }

  private void append(List<NewEvent> events) {
    Append.Builder append = GroupRecords.RESERVATIONS.fenced(fence, events);
    if (!(leader.replicate(CommandFactory.append(LogNames.GROUPS, append, leader.now())).get(0)
        instanceof AppendOutcome.Appended)) {
      throw superseded();
    }
  }

  private static RuntimeException superseded() {
    return Status.UNAVAILABLE
        .withDescription("another node has been the leader in the meantime")
        .asRuntimeException();
  }
}
