package io.varve.client.aggregates;

import io.varve.client.internal.StateContents;
import io.varve.client.text.WarningPerClass;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether an aggregate changes its states in place, so that callers must not share them.
 * Thread-safe.
 */
final class MutationGuard<S> {
  private static final WarningPerClass UNDECLARED =
      new WarningPerClass(
          LoggerFactory.getLogger(Aggregates.class),
          "The aggregate state {} is changed in place ({}), so it is not cached: declare that with Aggregate.mutable or mutatesState(), or change only copies");

  /** A check walks the whole state, so a fold that returns copies is trusted after this many. */
  private static final int CHECKS_PER_CLASS = 100;

  /** An initial state that is never folded. If it changes, sources share it or a part of it. */
  private final S initial;

  private final StateContents initialContents;
  private final Map<Class<?>, AtomicInteger> checks = new ConcurrentHashMap<>();
  private volatile boolean mutable;
  private volatile boolean returnsCopies;

  /** What has changed in the initial state. It stays wrong, so the failure is permanent. */
  private volatile @Nullable String sharedChange;

  MutationGuard(Aggregate<S> aggregate) {
    this.mutable = aggregate.mutatesState();
    this.initial = Objects.requireNonNull(aggregate.initial(), "the aggregate's initial state");
    this.initialContents = new StateContents(initial);
    this.returnsCopies = initialContents.isFrozen();
  }

  /** Whether states change in place, as declared or detected. Never becomes false again. */
  boolean isMutable() {
    return mutable;
  }

  /** A fold that has only returned its argument may yet turn out to change it. */
  boolean mayCache() {
    return returnsCopies && !mutable;
  }

  /** Runs one step of the fold, for an event of a class. */
  S fold(S state, Class<?> event, Supplier<S> step) {
    if (mutable ? state != initial : isTrusted(event)) {
      return step.get();
    }
    StateContents before = new StateContents(state);
    S after = null;
    try {
      after = step.get();
    } finally {
      // Also if the step throws: it may have changed a cached state first.
      before.change(after != state).ifPresent(change -> onChange(state, change));
    }
    if (after != state) {
      returnsCopies = true;
    }
    return after;
  }

  /** Runs a decision of a class, and returns whether it has changed the state. */
  boolean isChangedBy(S state, Class<?> decision, Runnable decide) {
    if (!mutable && isTrusted(decision)) {
      decide.run();
      return false;
    }
    StateContents before = new StateContents(state);
    Optional<String> change;
    try {
      decide.run();
    } finally {
      change = before.change(mayCache() || state == initial);
      change.ifPresent(what -> onChange(state, what));
    }
    return change.isPresent();
  }

  private boolean isTrusted(Class<?> type) {
    AtomicInteger done = checks.computeIfAbsent(type, any -> new AtomicInteger());
    return returnsCopies
        && (done.get() >= CHECKS_PER_CLASS || done.incrementAndGet() > CHECKS_PER_CLASS);
  }

  private void onChange(S state, String change) {
    if (state == initial) {
      sharedChange = change;
    }
    boolean wasKnown = mutable;
    mutable = true;
    requireSeparateStates();
    if (!wasKnown) {
      UNDECLARED.warn(state.getClass(), change);
    }
  }

  /** Throws if one source's events have changed the initial state of the others. */
  void requireSeparateStates() {
    if (mutable && sharedChange == null) {
      initialContents.change(true).ifPresent(change -> sharedChange = change);
    }
    if (sharedChange != null) {
      throw new IllegalStateException(
          "the aggregate state "
              + initial.getClass().getName()
              + " is changed in place ("
              + sharedChange
              + "), but all sources share the initial object: create a new one for each, as in"
              + " Aggregate.mutable(State::new, State::apply), or change only copies");
    }
  }
}
