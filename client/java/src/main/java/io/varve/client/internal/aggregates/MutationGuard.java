package io.varve.client.internal.aggregates;

import io.varve.client.internal.StateContents;
import io.varve.client.internal.StateContents.Change;
import io.varve.client.internal.StateContents.Kind;
import io.varve.client.internal.text.WarningPerClass;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether an aggregate changes its states in place, so that callers must not share them.
 * It refuses changes of an initial object that sources share, and logs the others. Thread-safe.
 */
public final class MutationGuard<S> {
  private static final String REMEDY =
      "create each source's own state with a supplier and mutable(), or change only copies. If the field holds only a cache or a service, make it transient";
  private static final WarningPerClass UNDECLARED =
      new WarningPerClass(
          StateLoader.LOG,
          "The aggregate state {} is changed in place ({}), which is wrong wherever it is shared: "
              + REMEDY);

  /** A check walks the whole state, so those of a class end when they have cost this much. */
  private static final int CHECKS_PER_CLASS = 100;

  /** An initial state that no source was given. If one has it or changes it, sources share it. */
  private record Sample(Object state, StateContents contents) {}

  private final Definition<S> definition;
  private final Map<Class<?>, Integer> checks = new ConcurrentHashMap<>();
  private volatile @Nullable Sample sample;
  private volatile boolean mutable;
  private volatile boolean returnsCopies;

  /** Whether the last state was too large to check at every event until the fold returns a copy. */
  private volatile boolean isLarge;

  /** Whether the fold has returned the shared initial object. */
  private volatile boolean returnsShared;

  /** What has changed in the initial state. It stays wrong, so the failure is permanent. */
  private volatile @Nullable Change sharedChange;

  MutationGuard(Definition<S> definition) {
    this.definition = definition;
    this.mutable = definition.isMutable();
  }

  /** Taken on first use, because the supplier may need objects that are created later. */
  private Sample sample() {
    Sample known = sample;
    return known != null ? known : takeSample();
  }

  private synchronized Sample takeSample() {
    if (sample == null) {
      S initial = definition.initialState();
      StateContents contents = new StateContents(initial);
      returnsCopies = contents.isFrozen();
      sample = new Sample(initial, contents);
    }
    return sample;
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
  @SuppressWarnings("ReferenceEquality")
  S fold(S state, Class<?> event, Supplier<S> step) {
    boolean isSpent = isLarge && !mutable && checks.getOrDefault(event, 0) >= CHECKS_PER_CLASS;
    S after = isSpent ? step.get() : watch(state, event, step);
    if (after == state && !returnsCopies && state == sample().state) {
      returnsShared = true;
    }
    if (after != state && !returnsCopies) {
      returnsCopies = true;
    }
    return after;
  }

  /**
   * Runs application code that gets a state.
   *
   * @param code the class by which checks are counted
   */
  private <R> R watch(S state, Class<?> code, Supplier<R> run) {
    Consumer<@Nullable Object> check = watch(state, code);
    R result = null;
    try {
      result = run.get();
      return result;
    } finally {
      // Also after an exception: a cached state may have been changed first.
      check.accept(result);
    }
  }

  /**
   * Starts to watch a state. Call the result with what the code has returned, when it has ended.
   */
  @SuppressWarnings("ReferenceEquality")
  public Consumer<@Nullable Object> watch(S state, Class<?> code) {
    boolean shared = state == sample().state;
    boolean skip =
        mutable ? !shared : returnsCopies && checks.getOrDefault(code, 0) >= CHECKS_PER_CLASS;
    if (skip) {
      return result -> {};
    }
    StateContents before = new StateContents(state);
    int cost = before.cost();
    checks.merge(code, cost, Integer::sum);
    isLarge = cost > 1;
    return result ->
        before.change().ifPresent(change -> onChange(state, change, shared, result == state));
  }

  private void onChange(S state, Change change, boolean shared, boolean returned) {
    if (shared && returned) {
      sharedChange = change;
    }
    boolean mayBeLazy = change.kind() == Kind.INITIALIZED && !returned && (shared || returnsCopies);
    if (!mayBeLazy) {
      mutable = true;
    }
    requireSeparateStates();
    UNDECLARED.warn(state.getClass(), change.name());
  }

  /** Throws if one source's events have changed the initial state of the others. */
  void requireSeparateStates() {
    Sample initial = sample();
    // This finds what the checks of single events did not see, as when a command has applied one.
    boolean neverCopies = returnsShared && !returnsCopies;
    if ((mutable || neverCopies) && sharedChange == null) {
      Change change = initial.contents.change().orElse(null);
      // Outside the fold, a null field that is set may be a cache.
      Kind certain = neverCopies ? Kind.MODIFIED : Kind.OWN_ELEMENTS;
      if (change != null && change.kind().compareTo(certain) >= 0) {
        sharedChange = change;
      } else if (change != null) {
        UNDECLARED.warn(initial.state.getClass(), change.name());
      }
    }
    if (sharedChange != null) {
      throw new IllegalStateException(
          "the aggregate state "
              + initial.state.getClass().getName()
              + " is changed in place ("
              + sharedChange.name()
              + "), but all sources share that object: "
              + REMEDY);
    }
  }
}
