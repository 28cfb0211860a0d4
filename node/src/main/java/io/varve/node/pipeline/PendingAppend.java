package io.varve.node.pipeline;

import io.varve.proto.v1.Append;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/**
 * An append in the pipeline. Each instance is submitted once and answered exactly once.
 *
 * <p>Subclasses receive the answer directly, because a future and a lambda per append would
 * dominate the pipeline's allocations.
 */
public abstract class PendingAppend {

  /** Not yet proposed to Raft. */
  private static final int QUEUED = 0;

  /** Part of an entry that was given to Raft. */
  private static final int HANDED_OVER = 1;

  /** Answered, or withdrawn by the submitter. */
  private static final int SETTLED = 2;

  private static final VarHandle STATE;

  static {
    try {
      STATE = MethodHandles.lookup().findVarHandle(PendingAppend.class, "state", int.class);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  private final Append append;
  private final int bytes;
  private final long deadlineNanos;

  /** Written before the append is queued. */
  private long submittedNanos;

  // The check's revision and result: written by the one thread that holds the append.
  private long screenedAt;
  private @Nullable AppendRejection rejection;
  private boolean deferred;

  @SuppressWarnings("UnusedVariable") // accessed through STATE
  private volatile int state = QUEUED;

  /**
   * Creates an append to submit.
   *
   * @param append already validated
   * @param deadlineNanos the caller's deadline, on the {@link System#nanoTime()} scale
   */
  protected PendingAppend(Append append, long deadlineNanos) {
    this.append = append;
    this.bytes = append.getSerializedSize();
    this.deadlineNanos = deadlineNanos;
  }

  /**
   * Receives the answer. Called once, on the pipeline's or the submitter's thread; must return
   * quickly and must not block or throw.
   */
  protected abstract void answered(PipelineAnswer answer);

  /**
   * Called only for a decided entry, after this append and its neighbours are answered, so that
   * responses can be flushed together. Must return quickly and must not block or throw.
   */
  protected void afterDecisions() {}

  /** The name of the target log. */
  protected String log() {
    return LogNames.DEFAULT;
  }

  /** Whether another append is certain to be submitted at once, and will wake the pipeline. */
  protected boolean isFollowed() {
    return false;
  }

  /**
   * Whether to stop waiting for the outcome of this append, which is proposed and past its
   * deadline. Called on the pipeline's thread; must not block or throw.
   */
  protected boolean isOverdue(long nowNanos) {
    return true;
  }

  /**
   * Cancels the append if it is still queued.
   *
   * @return true if cancelled: nothing was appended, and {@link #answered} will not be called.
   *     False if it was already proposed or answered.
   */
  public final boolean withdraw() {
    return STATE.compareAndSet(this, QUEUED, SETTLED);
  }

  public final Append append() {
    return append;
  }

  /** The append's encoded size. */
  public final int bytes() {
    return bytes;
  }

  final void submittedAt(long nanos) {
    submittedNanos = nanos;
  }

  final long submittedNanos() {
    return submittedNanos;
  }

  /** Records the result of admission at a revision of the {@link AppendCheck}; null = passed. */
  final void screened(long revision, @Nullable AppendRejection found) {
    screenedAt = revision;
    rejection = found;
  }

  final long screenedAt() {
    return screenedAt;
  }

  final @Nullable AppendRejection rejection() {
    return rejection;
  }

  final void markDeferred() {
    deferred = true;
  }

  /** Such an append is not checked again, or frequent schema changes could starve it. */
  final boolean wasDeferred() {
    return deferred;
  }

  /** Whether all events are system records. Revocations, for example, must not be held up. */
  final boolean isSystemRecords() {
    return append.getEventsCount() > 0
        && append.getEventsList().stream()
            .allMatch(event -> SystemSource.hasRecords(event.getSource()));
  }

  final long deadlineNanos() {
    return deadlineNanos;
  }

  final boolean expired(long nowNanos) {
    return deadlineNanos - nowNanos <= 0;
  }

  /** Marks the append as proposed; false if it was already withdrawn or answered. */
  final boolean handOver() {
    return STATE.compareAndSet(this, QUEUED, HANDED_OVER);
  }

  final boolean isQueued() {
    return (int) STATE.getVolatile(this) == QUEUED;
  }

  /** Answers the append if it is still queued; returns whether it was. */
  final boolean answerQueued(PipelineAnswer answer) {
    if (!STATE.compareAndSet(this, QUEUED, SETTLED)) {
      return false;
    }
    answered(answer);
    return true;
  }

  /** Answers the append if it is proposed and unanswered; returns whether it was. */
  final boolean answerHandedOver(PipelineAnswer answer) {
    if (!STATE.compareAndSet(this, HANDED_OVER, SETTLED)) {
      return false;
    }
    answered(answer);
    return true;
  }
}
