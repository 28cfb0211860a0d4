package io.varve.node.restore;

import io.varve.node.records.CommandFactory;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Activation;
import io.varve.proto.replicated.v1.Command;
import io.varve.statemachine.core.StoreCore;

/**
 * Applies commands to a store that Raft is not writing to, each at the next index of its term. Not
 * thread-safe.
 */
final class OfflineCommands {
  private final StoreCore core;

  OfflineCommands(StoreCore core) {
    this.core = core;
  }

  /** Raises the store's format level to a capability's, if it is lower. */
  void activate(Capability capability) {
    if (!capability.isIn(core.reader().formatLevel())) {
      apply(Command.newBuilder().setActivation(Activation.getDefaultInstance()), capability);
    }
  }

  /** Pauses a log's timers, which raises the store to that format level. */
  void pauseTimers(String log) {
    activate(Capability.PAUSED_TIMERS);
    apply(CommandFactory.pauseTimers(log, true), Capability.PAUSED_TIMERS);
  }

  /** Applies a command of format level 4. */
  void apply(Command.Builder command) {
    apply(command, Capability.LOGS);
  }

  void apply(Command.Builder command, Capability capability) {
    core.apply(
        core.appliedTerm(),
        core.appliedIndex() + 1,
        command.setFormat(capability.level()).build().toByteString());
  }
}
