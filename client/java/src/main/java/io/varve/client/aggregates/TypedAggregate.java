package io.varve.client.aggregates;

import io.varve.client.Event;
import io.varve.client.EventsGoneException;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An aggregate that is defined by its events' type; see {@link Aggregate#of(Class, Supplier,
 * BiFunction)}. Immutable and thread-safe: each setting returns a copy.
 *
 * @param <S> the state type
 */
public final class TypedAggregate<S> implements Aggregate<S> {
  /**
   * A fold that also gets each event as it is stored.
   *
   * @param <S> the state type
   * @param <E> the events' type
   */
  @FunctionalInterface
  public interface EventStep<S, E> {
    /** Returns the state after an event; never null. */
    S apply(S state, E data, Event event);
  }

  /** Equal definitions share a cache, so one that is created at each use still has one. */
  private record Fold<S, E>(Class<E> events, Supplier<S> initial, Step<S, E> step) {
    Fold {
      Objects.requireNonNull(events, "events");
      Objects.requireNonNull(initial, "initial");
    }

    S apply(S state, Object data, @Nullable Event event) {
      return events.isInstance(data)
          ? Objects.requireNonNull(
              step.apply(state, events.cast(data), event),
              () -> "the fold returned null for a " + data.getClass().getName())
          : state;
    }
  }

  private sealed interface Step<S, E> {
    S apply(S state, E data, @Nullable Event event);
  }

  private record OfData<S, E>(BiFunction<? super S, ? super E, ? extends S> function)
      implements Step<S, E> {
    @Override
    public S apply(S state, E data, @Nullable Event event) {
      return function.apply(state, data);
    }
  }

  private record OfEvent<S, E>(EventStep<S, ? super E> function) implements Step<S, E> {
    @Override
    public S apply(S state, E data, @Nullable Event event) {
      if (event == null) {
        throw new IllegalStateException("this fold needs the stored event: call applyEvent");
      }
      return function.apply(state, data, event);
    }
  }

  private record Settings<S>(
      @Nullable UnaryOperator<S> erased,
      @Nullable UnaryOperator<S> missing,
      int foldVersion,
      boolean mutable) {}

  private final Fold<S, ?> fold;
  private final Settings<S> settings;

  static <S, E> TypedAggregate<S> ofData(
      Class<E> events, Supplier<S> initial, BiFunction<? super S, ? super E, ? extends S> step) {
    return new TypedAggregate<>(
        new Fold<>(events, initial, new OfData<S, E>(Objects.requireNonNull(step, "apply"))));
  }

  static <S, E> TypedAggregate<S> ofEvent(
      Class<E> events, Supplier<S> initial, EventStep<S, ? super E> step) {
    return new TypedAggregate<>(
        new Fold<>(events, initial, new OfEvent<S, E>(Objects.requireNonNull(step, "apply"))));
  }

  private TypedAggregate(Fold<S, ?> fold) {
    this(fold, new Settings<>(null, null, 1, false));
  }

  private TypedAggregate(Fold<S, ?> fold, Settings<S> settings) {
    this.fold = fold;
    this.settings = settings;
  }

  /**
   * Folds each {@linkplain Event#isErased erased event} with this function. Without it, a load that
   * reaches one throws {@link EventsGoneException}. An erased event has no type, so the function
   * must be right for any event of the source. Filters by type, tag or field match no erased event.
   */
  public TypedAggregate<S> onErased(UnaryOperator<S> erased) {
    Objects.requireNonNull(erased, "erased");
    return new TypedAggregate<>(
        fold, new Settings<>(erased, settings.missing, settings.foldVersion, settings.mutable));
  }

  /**
   * Folds each {@linkplain Event#isMissing gap of expired events} with this function. Without it, a
   * load that reaches one throws {@link EventsGoneException}.
   */
  public TypedAggregate<S> onMissing(UnaryOperator<S> missing) {
    Objects.requireNonNull(missing, "missing");
    return new TypedAggregate<>(
        fold, new Settings<>(settings.erased, missing, settings.foldVersion, settings.mutable));
  }

  /** Sets the {@linkplain #foldVersion version of the fold}, for snapshots. Default 1. */
  public TypedAggregate<S> withFoldVersion(int version) {
    return new TypedAggregate<>(
        fold, new Settings<>(settings.erased, settings.missing, version, settings.mutable));
  }

  /** Declares that the state {@linkplain #mutatesState changes in place}, and so is not cached. */
  public TypedAggregate<S> mutable() {
    return new TypedAggregate<>(
        fold, new Settings<>(settings.erased, settings.missing, settings.foldVersion, true));
  }

  /** The class or supertype of the events that it folds. */
  public Class<?> eventClass() {
    return fold.events;
  }

  @Override
  public S initial() {
    return Objects.requireNonNull(
        fold.initial.get(), "an initial state must not be null: use an Optional");
  }

  /** Whether it was defined with {@link Aggregate#withEvents}. */
  public boolean seesEvents() {
    return fold.step instanceof OfEvent;
  }

  /**
   * {@inheritDoc}
   *
   * @throws IllegalStateException if the fold {@linkplain #seesEvents needs the stored event}
   */
  @Override
  public S apply(S state, Object event) {
    return fold.apply(state, event, null);
  }

  /** Returns the state after a stored event, whose payload has been decoded as {@code data}. */
  public S applyEvent(S state, Object data, Event event) {
    return fold.apply(state, data, event);
  }

  @Override
  public S applyGone(S state, Event gone) {
    UnaryOperator<S> step = gone.isErased() ? settings.erased : settings.missing;
    if (step == null) {
      throw new EventsGoneException(
          gone,
          "if the state of %s is right without them, say so with the aggregate's %s"
              .formatted(fold.events.getName(), gone.isErased() ? "onErased" : "onMissing"));
    }
    return Objects.requireNonNull(step.apply(state), "the state after erased or expired events");
  }

  @Override
  public int foldVersion() {
    return settings.foldVersion;
  }

  @Override
  public boolean mutatesState() {
    return settings.mutable;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TypedAggregate<?> that
        && fold.equals(that.fold)
        && settings.equals(that.settings);
  }

  @Override
  public int hashCode() {
    return fold.hashCode();
  }

  @Override
  public String toString() {
    return "the aggregate of " + fold.events.getName();
  }
}
