package io.varve.client.internal.projections.definition;

import io.varve.client.Event;
import io.varve.client.internal.text.Printable;
import io.varve.client.internal.text.Warnings;
import io.varve.client.projections.LogsRunner;
import io.varve.client.projections.TransactionalHandler;
import io.varve.client.projections.TypedHandlers;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.NewerEventException;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.WeakHashMap;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides what happens to events that have no typed handler. Thread-safe. */
final class UnhandledEvents<T> implements TransactionalHandler<T> {

  private static final Logger LOG = LoggerFactory.getLogger(TypedHandlers.class);

  /** Bounds memory and logging, since devices can invent types. */
  private static final int MAX_LOGGED_TYPES = 1_000;

  /** By codec, because a {@link LogsRunner} may build new handlers for every turn. */
  private static final Map<EventCodec, Set<String>> LOGGED =
      Collections.synchronizedMap(new WeakHashMap<>());

  private final EventCodec codec;
  private final boolean defers;
  private final Optional<TransactionalHandler<? super T>> otherwise;
  private final Set<String> logged;

  UnhandledEvents(
      EventCodec codec, boolean defers, Optional<TransactionalHandler<? super T>> otherwise) {
    this.codec = codec;
    this.defers = defers;
    this.otherwise = otherwise;
    this.logged = LOGGED.computeIfAbsent(codec, any -> ConcurrentHashMap.newKeySet());
  }

  boolean defers() {
    return defers;
  }

  boolean hasFallback() {
    return otherwise.isPresent();
  }

  @Override
  public void handle(Event event, T transaction) throws Exception {
    if (codec.types().ignores(event.type()) || (defers && isSystem(event))) {
      return;
    }
    if (defers) {
      codec.requireKnown(event);
    }
    if (otherwise.isPresent()) {
      otherwise.get().handle(event, transaction);
    } else if (!isSystem(event) && logged.size() < MAX_LOGGED_TYPES && logged.add(event.type())) {
      logSkipped(event);
    }
  }

  /** Throws {@link NewerEventException} if the event would wait for a newer instance. */
  void requireNotDeferred(Event event) {
    try {
      if (defers && !isSystem(event) && !codec.types().ignores(event.type())) {
        codec.requireKnown(event);
      }
    } catch (NewerEventException newer) {
      if (!newer.fromDevice()) {
        throw newer;
      }
    } catch (IllegalArgumentException malformedGeneration) {
      // That parks only its source.
    }
  }

  private void logSkipped(Event event) {
    String type = Printable.line(event.type());
    if (codec.types().knows(event.type())) {
      LOG.info(
          "skipping unhandled events of type '{}', first at position {}", type, event.position());
    } else {
      Warnings.warn(
          LOG,
          "skipping events of unknown type '{}', first at position {}: use deferUnknownTypes() to"
              + " leave them to a newer instance, or declare the type with EventTypes.ignoring",
          type,
          event.position());
    }
  }

  private static boolean isSystem(Event event) {
    return SystemType.isSystem(event.type()) || SystemSource.isBookkeeping(event.source());
  }
}
