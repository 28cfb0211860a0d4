package io.varve.node.pipeline;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.Origin;
import io.varve.statemachine.LogReader;
import java.nio.ByteBuffer;
import java.util.UUID;

/** Detects retries: how much of an append has already committed, by its id, origin or reaction. */
final class RetryDetection {

  /** The whole append is a duplicate, so applying it writes nothing. */
  static final int ALL = Integer.MAX_VALUE;

  private RetryDetection() {}

  /** How many leading events the state machine would skip, or {@link #ALL}. */
  static int events(Append append, LogReader log) {
    if (append.hasOrigin()) {
      return ofRun(append.getOrigin(), append.getEventsCount(), log);
    }
    boolean repeated =
        (append.hasAppendId() && mayHaveCommitted(append.getAppendId(), log))
            || (append.hasReaction() && log.hasReacted(append.getReaction()));
    return repeated ? ALL : 0;
  }

  /**
   * Also true of an id that may have left the dedup window. The state machine must answer that
   * case, because a rejection would claim that the append never committed.
   */
  private static boolean mayHaveCommitted(AppendId id, LogReader log) {
    return log.append(uuid(id)).isPresent()
        || id.getKnownPosition() < log.head() - log.dedupWindow();
  }

  private static int ofRun(Origin origin, int events, LogReader log) {
    long last = log.lastSequence(origin.getClientId(), origin.getBufferId());
    long numbers = Math.max(0, last - origin.getFirstSequence() + 1);
    if (numbers >= events + origin.getVoidsCount()) {
      return ALL;
    }
    return (int) (numbers - origin.getVoidsList().stream().filter(one -> one <= last).count());
  }

  static UUID uuid(AppendId id) {
    ByteBuffer bytes = ByteBuffer.wrap(id.getId().toByteArray());
    return new UUID(bytes.getLong(), bytes.getLong());
  }
}
