package io.varve.client.internal.aggregates;

import io.varve.client.Event;
import io.varve.client.EventsGoneException;
import io.varve.client.aggregates.Aggregate;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * The implementation of {@link Aggregate}. Equal definitions share a cache, so an aggregate that is
 * created at each use still has one.
 */
public record Definition<S>(
    Supplier<S> initial,
    Step<S, ?> step,
    @Nullable UnaryOperator<S> erased,
    @Nullable UnaryOperator<S> missing,
    int foldVersion,
    boolean isMutable)
    implements Aggregate<S> {

  private static final String NARROW_THE_FILTER =
      ". An expired event may have matched the filter: it had a tag of the same name or a value in the index, or it expired before the index was ready or format level 8 was active"
          + ". To narrow the filter, add its event types, source type or source";

  /** The application's fold, and the type of its events. */
  public sealed interface Step<S, E> {
    Class<E> events();

    S apply(S state, E data, Event event);
  }

  public record OfData<S, E>(
      Class<E> events, BiFunction<? super S, ? super E, ? extends S> function)
      implements Step<S, E> {
    @Override
    public S apply(S state, E data, Event event) {
      return function.apply(state, data);
    }
  }

  public record OfEvent<S, E>(Class<E> events, Aggregate.EventStep<S, ? super E> function)
      implements Step<S, E> {
    @Override
    public S apply(S state, E data, Event event) {
      return function.apply(state, data, event);
    }
  }

  static <S> Definition<S> of(Aggregate<S> aggregate) {
    if (Objects.requireNonNull(aggregate, "aggregate") instanceof Definition<S> definition) {
      return definition;
    }
    throw new IllegalArgumentException(
        aggregate.getClass().getName() + " was not made by Aggregate.of");
  }

  @Override
  public Definition<S> onErased(UnaryOperator<S> fold) {
    Objects.requireNonNull(fold, "erased");
    return new Definition<>(initial, step, fold, missing, foldVersion, isMutable);
  }

  @Override
  public Definition<S> onMissing(UnaryOperator<S> fold) {
    Objects.requireNonNull(fold, "missing");
    return new Definition<>(initial, step, erased, fold, foldVersion, isMutable);
  }

  @Override
  public Definition<S> withFoldVersion(int version) {
    return new Definition<>(initial, step, erased, missing, version, isMutable);
  }

  @Override
  public Definition<S> mutable() {
    return new Definition<>(initial, step, erased, missing, foldVersion, true);
  }

  Class<?> eventClass() {
    return step.events();
  }

  S initialState() {
    return Objects.requireNonNull(
        initial.get(), "an initial state must not be null: use an Optional");
  }

  /** Whether the fold sees positions and times, which only a committed event has. */
  boolean seesStoredEvents() {
    return step instanceof OfEvent;
  }

  /** Returns the state after an event whose payload has been decoded as {@code data}. */
  S apply(S state, Object data, Event event) {
    return apply(step, state, data, event);
  }

  private static <S, E> S apply(Step<S, E> step, S state, Object data, Event event) {
    return step.events().isInstance(data)
        ? Objects.requireNonNull(
            step.apply(state, step.events().cast(data), event),
            () -> "the fold returned null for a " + data.getClass().getName())
        : state;
  }

  /** Returns the state after an erased event or a gap marker. */
  S applyGone(S state, Event gone) {
    UnaryOperator<S> fold = gone.isErased() ? erased : missing;
    if (fold == null) {
      throw new EventsGoneException(
          gone,
          "if the state of %s is right without them, say so with the aggregate's %s%s"
              .formatted(
                  eventClass().getName(),
                  gone.isErased() ? "onErased" : "onMissing",
                  gone.source().isEmpty() ? NARROW_THE_FILTER : ""));
    }
    return Objects.requireNonNull(fold.apply(state), "the state after erased or expired events");
  }

  @Override
  public String toString() {
    return "the aggregate of " + eventClass().getName();
  }
}
