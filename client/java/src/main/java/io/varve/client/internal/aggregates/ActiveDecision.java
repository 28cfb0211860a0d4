package io.varve.client.internal.aggregates;

import io.varve.client.Filter;
import io.varve.client.VarveClient;
import io.varve.client.aggregates.AggregateState;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ForkJoinTask;
import java.util.concurrent.ForkJoinWorkerThread;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The decision of the command that a thread is handling. A load from its log joins it, and so
 * becomes a condition, even through a service that knows nothing of the command.
 */
public abstract class ActiveDecision {
  private static final ThreadLocal<@Nullable ActiveDecision> CURRENT = new ThreadLocal<>();
  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  protected final VarveClient client;

  protected ActiveDecision(VarveClient client) {
    this.client = client;
  }

  /** Returns this thread's decision, if any. */
  protected static Optional<ActiveDecision> current() {
    ActiveDecision decision = CURRENT.get();
    return decision == null || isInOtherTask() ? Optional.empty() : Optional.of(decision);
  }

  /**
   * A worker that blocks in {@code handle()} may run other tasks meanwhile. An unrelated command
   * among them must not join this one's append.
   */
  private static boolean isInOtherTask() {
    return Thread.currentThread() instanceof ForkJoinWorkerThread
        && STACK.walk(frames ->
            frames
                .takeWhile(frame ->
                    frame.getDeclaringClass() != ActiveDecision.class
                        || !frame.getMethodName().equals("activate"))
                .anyMatch(frame -> frame.getDeclaringClass() == ForkJoinTask.class));
  }

  /** Loads a source's current state, as part of this thread's decision if it has one. */
  public static <S> AggregateState<S> load(StateLoader<S> states, String source) {
    return toJoin(states.client())
        .map(decision -> decision.join(states, source))
        .orElseGet(() -> states.caughtUp(source).state());
  }

  /** Loads a filter's current state, as part of this thread's decision if it has one. */
  public static <S> S load(StateLoader<S> states, Filter filter) {
    return toJoin(states.client())
        .map(decision -> decision.join(states, filter))
        .orElseGet(() -> new FilterLoader<>(states, filter).caughtUp().state());
  }

  /** Returns this thread's decision if its command goes to this log, and reports any other. */
  private static Optional<ActiveDecision> toJoin(VarveClient log) {
    ActiveDecision decision = current().orElse(null);
    if (decision == null || isSameLog(decision.client, log)) {
      return Optional.ofNullable(decision);
    }
    decision.loadedFrom(log.logName());
    return Optional.empty();
  }

  @SuppressWarnings("ReferenceEquality")
  private static boolean isSameLog(VarveClient one, VarveClient other) {
    return one == other
        || (one.logName().equals(other.logName()) && identity(one).equals(identity(other)));
  }

  private static UUID identity(VarveClient client) {
    return client.logIdentity().orElseGet(() -> client.head().logIdentity());
  }

  /** Runs a command's code with this decision bound to the thread. */
  public final <R> R activate(Supplier<R> code) {
    ActiveDecision outer = CURRENT.get();
    CURRENT.set(this);
    try {
      return code.get();
    } finally {
      if (outer == null) {
        CURRENT.remove();
      } else {
        CURRENT.set(outer);
      }
    }
  }

  /** Loads a source's state with the pending events, and adds the condition. */
  protected abstract <S> AggregateState<S> join(StateLoader<S> states, String source);

  /** Loads a filter's state with the pending events, and adds the condition. */
  protected abstract <S> S join(StateLoader<S> states, Filter filter);

  /** Reports a load from another log. */
  protected abstract void loadedFrom(String log);
}
