package io.varve.node.api;

import io.varve.node.wire.ErrorException;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.ErrorCode;
import io.varve.statemachine.LogReader;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * The format level, as far as this node can vouch for it without asking the leader. Thread-safe.
 *
 * @param caughtUp whether this node has replayed its Raft log and follows a leader
 */
record ActiveLevel(LogReader defaultLog, BooleanSupplier caughtUp) {

  /**
   * Returns why a capability is refused; empty if it is active, which it then is for all later Raft
   * entries.
   *
   * @throws ErrorException UNAVAILABLE if this node may not have applied the activation yet
   */
  Optional<String> whyInactive(Capability capability) {
    if (capability.isIn(defaultLog.formatLevel())) {
      return Optional.empty();
    }
    if (!caughtUp.getAsBoolean()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_UNAVAILABLE,
          "this node has not caught up, and cannot determine whether format level "
              + capability.level()
              + " is active");
    }
    // Read again: the node may have caught up just now.
    int active = defaultLog.formatLevel();
    return capability.isIn(active)
        ? Optional.empty()
        : Optional.of(capability.inactiveMessage(active));
  }
}
