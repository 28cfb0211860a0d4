package io.varve.node.pipeline;

import io.varve.proto.replicated.v1.Command;
import io.varve.statemachine.AppendOutcome;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A proposed entry: its appends and, once it completes, their outcomes or its failure. */
final class InFlightEntry {

  private final List<PendingAppend> appends;
  private final Command command;
  private final int bytes;
  private final long handedOverNanos;
  private final long earliestDeadlineNanos;
  private @Nullable List<AppendOutcome> outcomes;
  private @Nullable Throwable failure;

  InFlightEntry(
      List<PendingAppend> appends,
      Command command,
      int bytes,
      long handedOverNanos,
      long earliestDeadlineNanos) {
    this.appends = appends;
    this.command = command;
    this.bytes = bytes;
    this.handedOverNanos = handedOverNanos;
    this.earliestDeadlineNanos = earliestDeadlineNanos;
  }

  Command command() {
    return command;
  }

  List<PendingAppend> appends() {
    return appends;
  }

  /** The total size of the appends. */
  int bytes() {
    return bytes;
  }

  long handedOverNanos() {
    return handedOverNanos;
  }

  /** Records the result. Called once, before the entry is passed to the pipeline's thread. */
  void settle(@Nullable List<AppendOutcome> entryOutcomes, @Nullable Throwable entryFailure) {
    this.outcomes = entryOutcomes;
    this.failure = entryFailure;
  }

  @Nullable List<AppendOutcome> outcomes() {
    return outcomes;
  }

  @Nullable Throwable failure() {
    return failure;
  }

  boolean hasExpired(long nowNanos) {
    return earliestDeadlineNanos - nowNanos <= 0;
  }
}
