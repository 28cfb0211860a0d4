package io.varve.client.internal.aggregates;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventSerializationException;
import io.varve.client.serialization.EventTypes;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Decodes events and passes them to an aggregate's fold. Thread-safe. */
public final class EventFold<S> {
  private final Definition<S> definition;
  private final MutationGuard<S> guard;
  private final EventCodec codec;
  private final StoredTagCheck storedTags;

  /** The registered types that the aggregate skips without decoding them. */
  private final Set<String> foreignTypes;

  EventFold(Definition<S> definition, MutationGuard<S> guard, EventCodec codec) {
    Class<?> events = definition.eventClass();
    this.definition = definition;
    this.guard = guard;
    this.codec = codec.withTypes(codec.types().with(events));
    this.foreignTypes = foreignTypes(events, this.codec.types());
    this.storedTags = new StoredTagCheck(this.codec, events);
  }

  private static Set<String> foreignTypes(Class<?> events, EventTypes types) {
    Set<String> foreign = new HashSet<>(types.names());
    for (Class<?> type : types.classes()) {
      if (events.isAssignableFrom(type)) {
        if (types.upcastTo(type).isPresent()) {
          throw new IllegalArgumentException(
              ("an aggregate of %s would never get a %s, because those events are upcast: fold"
                      + " their newest class, and take the old one out of the aggregate's type")
                  .formatted(events.getName(), type.getName()));
        }
        foreign.remove(types.idOf(type).name());
      }
    }
    if (foreign.equals(types.names())) {
      throw new IllegalArgumentException(
          "an aggregate of %s would get no events: make that type sealed, or register its classes"
              .formatted(events.getName()));
    }
    return Set.copyOf(foreign);
  }

  /** Whether the aggregate gets the events of a type. */
  public boolean folds(String type) {
    return codec.types().knows(type) && !foreignTypes.contains(codec.types().currentName(type));
  }

  /** The codec, with the aggregate's own types. */
  public EventCodec codec() {
    return codec;
  }

  StoredTagCheck storedTags() {
    return storedTags;
  }

  S apply(S state, Event event) {
    if (event.isErased() || event.isMissing()) {
      return guard.fold(state, Event.class, () -> definition.applyGone(state, event));
    }
    if (event.isErasureNotice()
        || codec.types().ignores(event.type())
        || foreignTypes.contains(codec.types().currentName(event.type()))) {
      return state;
    }
    codec.requireKnown(event);
    return codec
        .value(event)
        .map(data -> guard.fold(state, data.getClass(), () -> definition.apply(state, data, event)))
        .orElse(state);
  }

  /**
   * Folds an event that has not committed yet.
   *
   * @throws IllegalArgumentException if it would stop later loads
   */
  S applyPending(S state, NewEvent event, long version) {
    return ifLoadable(event, () -> apply(state, event.recordedAt(0, version, Instant.now())));
  }

  /** Throws {@link IllegalArgumentException} if a new event would stop later loads. */
  void requireLoadable(NewEvent event) {
    boolean isDecoded = folds(event.type());
    var _ =
        ifLoadable(
            event,
            () ->
                isDecoded ? codec.value(event.recordedAt(0, 0, Instant.EPOCH)) : Optional.empty());
  }

  private <R> R ifLoadable(NewEvent event, Supplier<R> decoding) {
    String type = event.type();
    if (!codec.types().knows(type) && !codec.types().ignores(type)) {
      throw new IllegalArgumentException(
          "the event type '"
              + type
              + "' is not registered, so the state could not be loaded again: add it to the EventTypes, or declare it with EventTypes.ignoring");
    }
    try {
      return decoding.get();
    } catch (EventSerializationException unreadable) {
      // A consumer would leave a NewerEventException to another instance, which would fail too.
      throw new IllegalArgumentException(
          "a new event would stop later loads: " + unreadable.getMessage(), unreadable);
    }
  }
}
