package io.varve.client.internal.aggregates;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.TypedAggregate;
import io.varve.client.internal.StateContents;
import io.varve.client.internal.text.Printable;
import io.varve.client.internal.text.Warnings;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventSerializationException;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import java.time.Instant;
import java.util.HashSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Decodes events and passes each to the right method of an {@link Aggregate}. Thread-safe. */
public final class EventFold<S> {
  /** Devices can invent any number of types. */
  private static final int MAX_LOGGED_TYPES = 1_000;

  private final Aggregate<S> aggregate;
  private final MutationGuard<S> guard;
  private final EventCodec codec;
  private final boolean defersUnknown;
  private final boolean appliesUnknown;
  private final StoredTagCheck storedTags;

  /** The registered types that a typed aggregate skips without decoding them. */
  private final Set<String> foreignTypes;

  private final Set<String> loggedTypes = ConcurrentHashMap.newKeySet();

  EventFold(
      Aggregate<S> aggregate, MutationGuard<S> guard, EventCodec codec, boolean defersUnknown) {
    this.aggregate = aggregate;
    this.guard = guard;
    if (aggregate instanceof TypedAggregate<S> typed) {
      this.codec = codec.withTypes(codec.types().with(typed.eventClass()));
      this.defersUnknown = true;
      this.foreignTypes = foreignTypes(typed.eventClass(), this.codec.types());
    } else {
      this.codec = codec;
      this.defersUnknown = defersUnknown;
      this.foreignTypes = Set.of();
    }
    this.storedTags = new StoredTagCheck(this.codec, eventClass());
    try {
      this.appliesUnknown =
          aggregate
                  .getClass()
                  .getMethod("applyUnknown", Object.class, Event.class)
                  .getDeclaringClass()
              != Aggregate.class;
    } catch (NoSuchMethodException cannotHappen) {
      throw new IllegalStateException(cannotHappen);
    }
  }

  private static Set<String> foreignTypes(Class<?> events, EventTypes types) {
    Set<String> foreign = new HashSet<>(types.names());
    for (Class<?> type : types.classes()) {
      if (events.isAssignableFrom(type)) {
        if (isUpcast(type, types)) {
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

  private static boolean isUpcast(Class<?> type, EventTypes types) {
    return types.upcastTo(type).isPresent();
  }

  /** The type of the events that the aggregate gets. */
  Class<?> eventClass() {
    return aggregate instanceof TypedAggregate<S> typed ? typed.eventClass() : Object.class;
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

  /** Whether the aggregate sees positions and times, which only a committed event has. */
  public boolean seesStoredEvents() {
    return appliesUnknown || (aggregate instanceof TypedAggregate<S> typed && typed.seesEvents());
  }

  public S apply(S state, Event event) {
    if (event.isErased() || event.isMissing()) {
      return guard.fold(state, Event.class, () -> aggregate.applyGone(state, event));
    }
    if (event.isErasureNotice()
        || codec.types().ignores(event.type())
        || foreignTypes.contains(codec.types().currentName(event.type()))) {
      return state;
    }
    if (defersUnknown) {
      codec.requireKnown(event);
    } else if (skips(event.type())
        && loggedTypes.size() < MAX_LOGGED_TYPES
        && loggedTypes.add(event.type())) {
      Warnings.warn(
          StateLoader.LOG,
          "An aggregate's states and snapshots omit events of the unknown type '{}': register it, use deferUnknownTypes(), or declare the type with EventTypes.ignoring. If it belongs to another kind of entity with the same id, give each kind a source prefix, as in account/7",
          Printable.line(event.type()));
    }
    Optional<Object> value =
        appliesUnknown ? codec.decode(event).as(Object.class) : codec.value(event);
    if (value.isEmpty()) {
      return guard.fold(state, Event.class, () -> aggregate.applyUnknown(state, event));
    }
    Object data = value.get();
    return aggregate instanceof TypedAggregate<S> typed
        ? guard.fold(state, data.getClass(), () -> typed.applyEvent(state, data, event))
        : applyValue(state, data);
  }

  private S applyValue(S state, Object event) {
    return guard.fold(state, event.getClass(), () -> aggregate.apply(state, event));
  }

  /**
   * Folds an event before it is appended. Rejects one that would make a later load fail, or give
   * another state than its object does.
   *
   * @param written the object that was encoded
   */
  public S applyNew(S state, Event event, Object written) {
    check(event.type(), written, value -> changes(state, value));
    Object value = EventWith.of(written).event();
    if (state == null || !isUpcast(value.getClass(), codec.types())) {
      return apply(state, event);
    }
    StateContents before = new StateContents(state);
    S after = apply(state, event);
    if (state.equals(after) && before.change().isEmpty() && handles(state, value)) {
      throw new IllegalArgumentException(
          value.getClass().getName()
              + " changes the aggregate's state, but a load upcasts it to a class that does not:"
              + " fold the newest class of its event type");
    }
    return after;
  }

  /** Checks an event that a timer will append to the same source, as {@link #applyNew} does. */
  public void checkTimerEvent(S state, String type, Object event) {
    check(type, event, value -> !(value instanceof NewEvent) && handles(state, value));
  }

  /** For an object that loads never pass to the fold, which may therefore throw for it. */
  private boolean handles(S state, Object event) {
    try {
      return changes(state, event);
    } catch (RuntimeException notHandled) {
      return false;
    }
  }

  private void check(String type, Object event, Predicate<Object> changesState) {
    requireLoadable(type);
    Object value = EventWith.of(event).event();
    if (skips(type) && changesState.test(value)) {
      throw new IllegalArgumentException(
          value.getClass().getName()
              + " changes the aggregate's state, but is not registered, and would be left out when"
              + " the source is loaded: add it to the EventTypes");
    }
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
    boolean isDecoded = !appliesUnknown && folds(event.type());
    var _ =
        ifLoadable(
            event,
            () ->
                isDecoded ? codec.value(event.recordedAt(0, 0, Instant.EPOCH)) : Optional.empty());
  }

  private <R> R ifLoadable(NewEvent event, Supplier<R> decoding) {
    requireLoadable(event.type());
    try {
      return decoding.get();
    } catch (EventSerializationException unreadable) {
      // A consumer would leave a NewerEventException to another instance, which would fail too.
      throw new IllegalArgumentException(
          "a new event would stop later loads: " + unreadable.getMessage(), unreadable);
    }
  }

  private void requireLoadable(String type) {
    if (defersUnknown && !codec.types().knows(type) && !codec.types().ignores(type)) {
      throw new IllegalArgumentException(
          "the event type '"
              + type
              + "' is not registered, so the state could not be loaded again: add it to the EventTypes, or declare it with EventTypes.ignoring");
    }
  }

  private boolean skips(String type) {
    return !appliesUnknown && !codec.types().knows(type);
  }

  private boolean changes(S state, Object event) {
    if (guard.mayCache()) {
      return !Objects.equals(applyValue(state, event), state) || guard.isMutable();
    }
    StateContents before = new StateContents(state);
    return !Objects.equals(applyValue(state, event), state) || before.change().isPresent();
  }
}
