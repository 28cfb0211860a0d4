package io.varve.gateway.endpoints;

import io.varve.client.NewEvent;
import io.varve.client.Timer;
import io.varve.gateway.http.ProblemException;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import java.util.function.BiFunction;

/** Parses one element of an append's {@code timers}. Not thread-safe. */
final class TimerElement {
  private final String path;
  private final BiFunction<String, JsonReader, NewEvent> events;
  private String name = "";
  private Optional<String> source = Optional.empty();
  private Optional<Instant> at = Optional.empty();
  private Optional<Duration> delay = Optional.empty();
  private Optional<Object> event = Optional.empty();
  private boolean cancel;

  TimerElement(String path, BiFunction<String, JsonReader, NewEvent> events) {
    this.path = path;
    this.events = events;
  }

  void field(String key, JsonReader value) {
    String field = path + "." + key;
    switch (key) {
      case "name" -> name = value.text(field);
      case "source" -> source = Optional.of(value.text(field));
      case "at" -> at = Optional.of(time(field, value.text(field)));
      case "afterMillis" ->
          delay = Optional.of(Duration.ofMillis(value.number(field, 0, Long.MAX_VALUE)));
      case "event" -> event = Optional.of(events.apply(field, value));
      case "cancel" -> {
        value.requireTrue(field);
        cancel = true;
      }
      default -> throw ProblemException.invalid(field, "unknown field '" + key + "' in a timer");
    }
  }

  static Instant time(String field, String text) {
    try {
      return OffsetDateTime.parse(text).toInstant();
    } catch (DateTimeParseException e) {
      throw ProblemException.invalid(
          field, "'" + field + "' must be a time such as 2026-03-01T12:00:00Z");
    }
  }

  Timer timer(Optional<String> defaultSource) {
    String owner = source.or(() -> defaultSource).orElse("");
    boolean valid =
        cancel
            ? event.isEmpty() && at.isEmpty() && delay.isEmpty() && !owner.isEmpty()
            : event.isPresent() && at.isPresent() != delay.isPresent() && source.isEmpty();
    if (!valid) {
      throw ProblemException.invalid(
          path,
          "a timer needs a 'name' and either an 'event' (with its source) and one of 'at' and"
              + " 'afterMillis', or 'source' and 'cancel'");
    }
    return new Timer(owner, name, at, delay, event);
  }
}
