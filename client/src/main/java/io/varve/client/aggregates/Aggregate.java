package io.varve.client.aggregates;

import io.varve.client.Event;
import io.varve.client.EventsGoneException;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Folds the events of one source into a state. Implementations must be deterministic and
 * thread-safe, and change nothing but the state.
 *
 * @param <S> the state type; immutable, because callers share cached instances, unless {@link
 *     #mutatesState}
 */
public interface Aggregate<S> {

  /** The state of a source without events. */
  S initial();

  /**
   * Returns the state after an event.
   *
   * @param event an instance of a registered event type, in its newest generation
   */
  S apply(S state, Object event);

  /**
   * Returns the state after an event that has no registered class. The default leaves the state
   * unchanged.
   *
   * <p>If overridden, this also receives undecodable events of known types, such as those of an
   * unknown generation. Otherwise {@link Aggregates} throws {@link
   * io.varve.client.serialization.EventSerializationException} for them, because skipping them
   * would give a wrong state.
   */
  default S applyUnknown(S state, Event event) {
    return state;
  }

  /**
   * Returns the state after an {@linkplain Event#isErased erased event} or a {@linkplain
   * Event#isMissing gap marker}. By default such a source cannot be loaded, because its state would
   * be wrong.
   *
   * @throws EventsGoneException unless overridden
   */
  default S applyGone(S state, Event gone) {
    throw new EventsGoneException(
        gone,
        "implement Aggregate, and override the aggregate's applyGone to handle erased or expired events");
  }

  /** The source type that new events are labelled with; empty = none. */
  default String sourceType() {
    return "";
  }

  /**
   * The version of the fold logic. Increase it whenever the same events would give a different
   * state; snapshots of other versions are ignored.
   */
  default int foldVersion() {
    return 1;
  }

  /**
   * Whether the fold changes its state in place. Every load and update then folds a state of its
   * own, without the cache, and {@link #initial} must return a new object each time.
   *
   * <p>Most folds that do so without declaring it are detected, logged and treated alike. If
   * sources share the changed initial object, loads and updates throw {@link
   * IllegalStateException}.
   */
  default boolean mutatesState() {
    return false;
  }

  /**
   * Creates an aggregate whose fold {@linkplain #mutatesState changes its state in place}.
   *
   * @param initial creates a new state at each call
   * @param apply returns the state after an event, usually its argument
   */
  static <S> Aggregate<S> mutable(
      Supplier<S> initial, BiFunction<? super S, Object, ? extends S> apply) {
    Objects.requireNonNull(initial, "initial");
    Objects.requireNonNull(apply, "apply");
    return new Aggregate<>() {
      @Override
      public S initial() {
        return initial.get();
      }

      @Override
      public S apply(S state, Object event) {
        return apply.apply(state, event);
      }

      @Override
      public boolean mutatesState() {
        return true;
      }
    };
  }

  /** Creates an aggregate from an immutable initial state, and a fold that returns new states. */
  static <S> Aggregate<S> of(S initial, BiFunction<? super S, Object, ? extends S> apply) {
    Objects.requireNonNull(initial, "initial");
    Objects.requireNonNull(apply, "apply");
    return new Aggregate<>() {
      @Override
      public S initial() {
        return initial;
      }

      @Override
      public S apply(S state, Object event) {
        return apply.apply(state, event);
      }
    };
  }
}
