package io.varve.client.internal.aggregates;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.RetryPolicy;
import io.varve.client.VarveClient;
import io.varve.client.internal.retry.DecisionRetry;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs one command until its result is proved, or its attempts are used up. Close it afterwards.
 * Not thread-safe.
 *
 * <p>A committed append proves the states of its run. A run that appends nothing is proved if it
 * has read from the log, and at one position. After a conflict, the next run waits for its {@link
 * Turns turn}.
 */
public final class Attempts implements AutoCloseable {
  /** What follows a run. */
  public enum Next {
    RETURN,
    RUN_NOW,
    RUN_IN_TURN,
    RUN_AFTER_DELAY
  }

  private static final CompletableFuture<Void> NOW = CompletableFuture.completedFuture(null);

  private final VarveClient client;
  private final Turns turns;
  private final DecisionRetry retries;
  private DecisionStates states = new DecisionStates();
  private Turns.@Nullable Turn turn;
  private long waitedNanos;
  private boolean mayRepeat;
  private boolean isRepeated;

  /** Whether the cache is worth a try: at first, and after another decision has updated it. */
  private boolean triesCache = true;

  private int number = 1;

  /** The policy is empty unless the application has chosen one. */
  public Attempts(VarveClient client, Turns turns, Optional<RetryPolicy> policy) {
    this.client = client;
    this.turns = turns;
    this.retries = new DecisionRetry(policy.orElse(RetryPolicy.forConflicts()));
    this.mayRepeat = policy.isPresent();
  }

  /** Called when the command loads an aggregate, which makes it one that is retried by default. */
  public void allowRepeats() {
    mayRepeat = true;
  }

  /** Whether this run may decide on states that may be stale. */
  public boolean mayBeStale() {
    return triesCache && mayRetry();
  }

  private boolean mayRetry() {
    return mayRepeat && retries.mayFollow(number);
  }

  public boolean isRepeated() {
    return isRepeated;
  }

  /** The number of this attempt, from 1. */
  public int number() {
    return number;
  }

  /**
   * Decides and appends on this thread, until there is a result.
   *
   * @param attempt calls {@link #decide}
   */
  public <R> R execute(Supplier<Run<R>> attempt) {
    while (true) {
      Run<R> run = attempt.get();
      if (!(run instanceof Run.Append<R> append)) {
        return ((Run.Settled<R>) run).result();
      }
      Next next = Next.RUN_IN_TURN;
      if (!wouldOvertake(append.request())) {
        AppendResult response;
        try {
          response = client.append(append.request());
        } catch (RuntimeException failure) {
          if (afterFailure(failure) == Next.RETURN) {
            throw failure;
          }
          continue;
        }
        next = after(response);
        if (next == Next.RETURN) {
          return append.result().apply(response, number);
        }
      }
      Waits.await(pause(next, append.request()), "the next attempt");
    }
  }

  /** Runs the application's code until it asks for an append, or its states are proved. Blocks. */
  public <R> Run<R> decide(Function<DecisionStates, Run<R>> code) {
    states = new DecisionStates();
    while (true) {
      try {
        Run<R> run = code.apply(states);
        if (run instanceof Run.Append || !isUnproven()) {
          return run;
        }
      } catch (RuntimeException | AssertionError failure) {
        if (!isUnproven()) {
          throw failure;
        }
      }
      repeatOnLog();
      states =
          states.hasSeveralReads()
              ? states.againAt(client.head().position())
              : new DecisionStates();
    }
  }

  private boolean isUnproven() {
    return states.isUnverified() || (states.mayBeTorn() && mayRepeat && retries.mayFollow(1));
  }

  private void repeatOnLog() {
    isRepeated = true;
    triesCache = false;
  }

  /** Whether to wait for a turn and run again, instead of sending this append. */
  public boolean wouldOvertake(AppendRequest request) {
    return turn == null
        && mayRetry()
        && turns.wouldOvertake(client.logName(), request)
        && waitedNanos < Waits.maxNanos(client);
  }

  /** Handles an append that has failed. */
  public Next afterFailure(Throwable failure) {
    if (!DecisionStates.isRefusal(failure) || !states.isUnverified()) {
      return Next.RETURN;
    }
    repeatOnLog();
    return Next.RUN_NOW;
  }

  /** Handles the response to an append. */
  public Next after(AppendResult response) {
    if (response instanceof AppendResult.Appended) {
      return Next.RETURN;
    }
    if (!states.isUnverified()) {
      if (!mayRetry()) {
        return Next.RETURN;
      }
      number++;
    }
    return states.isUnverified() ? Next.RUN_IN_TURN : Next.RUN_AFTER_DELAY;
  }

  /**
   * Returns a future that completes when the next run may start. It holds no thread meanwhile.
   *
   * @param request what the last run has decided, which names the states to wait for
   */
  public CompletableFuture<Void> pause(Next next, AppendRequest request) {
    repeatOnLog();
    long before = states.nanosBeforeLoad(request.events());
    long turnNanos = Turns.lengthNanos(before, states.elapsedNanos() - before);
    if (next != Next.RUN_AFTER_DELAY) {
      return next == Next.RUN_IN_TURN ? takeTurn(request, turnNanos) : NOW;
    }
    // The decisions behind this one need not share its backoff.
    close();
    return new CompletableFuture<Void>()
        .completeOnTimeout(null, retries.nextNanos(), TimeUnit.NANOSECONDS)
        .thenCompose(_ -> takeTurn(request, turnNanos));
  }

  private CompletableFuture<Void> takeTurn(AppendRequest request, long turnNanos) {
    long remainingNanos = Waits.maxNanos(client) - waitedNanos;
    if (turn != null || remainingNanos <= 0) {
      return NOW;
    }
    turn = turns.take(client.logName(), request, turnNanos);
    if (turn.started().isDone()) {
      return NOW;
    }
    triesCache = true;
    long start = System.nanoTime();
    return Waits.atMost(turn.started(), remainingNanos)
        .thenRun(() -> waitedNanos += System.nanoTime() - start);
  }

  /** Releases the turn, if any. */
  @Override
  public void close() {
    if (turn != null) {
      turn.release();
      turn = null;
    }
  }
}
