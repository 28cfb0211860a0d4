package io.varve.client.aggregates;

import io.varve.client.Event;
import io.varve.client.EventsGoneException;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Folds the events of a source or filter into a state. Define one with {@link #of(Class, Supplier,
 * BiFunction)}. Implementations must be deterministic and thread-safe, and change nothing but the
 * state.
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
        "to handle erased or expired events, define a typed aggregate with onErased or onMissing, or override the aggregate's applyGone");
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
   * @deprecated Use {@link #of(Class, Supplier, BiFunction)} with {@link TypedAggregate#mutable()}.
   */
  @Deprecated(since = "0.9")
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

  /**
   * Defines a state by its events' type, its initial value and its fold.
   *
   * <pre>{@code
   * static final Aggregate<Account> FOLD =
   *     Aggregate.of(AccountEvent.class, () -> new Account(0), Account::apply);
   * }</pre>
   *
   * <p>A load registers the type's classes, and skips registered events of other types. It throws
   * {@link io.varve.client.serialization.NewerEventException} at a type that is neither registered
   * nor {@linkplain io.varve.client.serialization.EventTypes#ignoring ignored}, and {@link
   * IllegalArgumentException} if {@code events} includes a class that is upcast, which the fold
   * would never get.
   *
   * @param events an event class, a sealed type, or another supertype of registered classes
   * @param initial creates the state without events
   * @param apply returns the state after an event; never null
   */
  static <S, E> TypedAggregate<S> of(
      Class<E> events, Supplier<S> initial, BiFunction<? super S, ? super E, ? extends S> apply) {
    return TypedAggregate.ofData(events, initial, apply);
  }

  /**
   * Like {@link #of(Class, Supplier, BiFunction)}, for a fold that also needs an event's source,
   * key, tags or time. An event that the same append is about to add has position 0, the current
   * time and, in a load by filter, version 0. A command therefore reads its source's own last
   * events again, instead of taking the state from the cache alone.
   */
  static <S, E> TypedAggregate<S> withEvents(
      Class<E> events, Supplier<S> initial, TypedAggregate.EventStep<S, ? super E> apply) {
    return TypedAggregate.ofEvent(events, initial, apply);
  }

  /**
   * Creates an aggregate from an immutable initial state, and a fold that returns new states.
   *
   * @deprecated Use {@link #of(Class, Supplier, BiFunction)}, which does not skip unknown events.
   */
  @Deprecated(since = "0.9")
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
