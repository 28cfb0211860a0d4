package io.varve.gateway.endpoints;

import io.varve.client.Condition;
import io.varve.client.ExpectedVersion;
import io.varve.client.NewEvent;
import io.varve.client.Reaction;
import io.varve.client.Timer;
import io.varve.client.internal.json.FilterJson;
import io.varve.client.internal.json.JsonSyntaxException;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * The JSON body of a live append. Immutable.
 *
 * @param logIdentity the log identity that the client expects
 * @param conditions the conditions in the body, excluding those in headers
 * @param reaction the delivered event that the append reacts to
 */
record AppendBody(
    Optional<UUID> logIdentity,
    List<NewEvent> events,
    List<Condition> conditions,
    Optional<Reaction> reaction,
    List<Timer> timers) {

  private static final int MAX_EVENTS = 4_096;
  private static final int MAX_CONDITIONS = 64;

  AppendBody {
    events = List.copyOf(events);
    conditions = List.copyOf(conditions);
    timers = List.copyOf(timers);
  }

  /**
   * Parses a body.
   *
   * @param source the default source for events
   * @throws ProblemException naming the invalid field
   */
  static AppendBody read(String json, Optional<String> source) {
    Reading reading = new Reading(source);
    JsonReader.object(json, reading::field);
    return new AppendBody(
        reading.logIdentity, reading.events, reading.conditions, reading.reaction, reading.timers);
  }

  private static final class Reading {
    private final Optional<String> source;
    private Optional<UUID> logIdentity = Optional.empty();
    private Optional<Reaction> reaction = Optional.empty();
    private final List<NewEvent> events = new ArrayList<>();
    private final List<Condition> conditions = new ArrayList<>();

    private final List<Timer> timers = new ArrayList<>();

    Reading(Optional<String> source) {
      this.source = source;
    }

    void field(String name, JsonReader value) {
      switch (name) {
        case "logIdentity" -> logIdentity = Optional.of(Query.uuid(name, value.text(name)));
        case "reaction" -> reaction = Optional.of(reaction(value.text(name)));
        case "events" -> value.array(name, index -> events.add(event(entry(name, index), value)));
        case "timers" -> value.array(name, index -> timers.add(timer(entry(name, index), value)));
        case "conditions" -> value.array(name, index -> condition(index, value));
        default ->
            throw ProblemException.invalid(name, "unknown field '" + name + "' in an append");
      }
    }

    private static Reaction reaction(String text) {
      try {
        return Reaction.parse(text);
      } catch (IllegalArgumentException e) {
        throw ProblemException.invalid("reaction", String.valueOf(e.getMessage()));
      }
    }

    /** Returns the path of the next event or timer. */
    private String entry(String array, int index) {
      if (events.size() + timers.size() == MAX_EVENTS) {
        throw ProblemException.invalid(
            array, "too many events and timers in one append (limit " + MAX_EVENTS + ")");
      }
      return array + "[" + index + "]";
    }

    private Timer timer(String path, JsonReader value) {
      TimerElement timer = new TimerElement(path, this::event);
      value.fields(path, timer::field);
      return timer.timer(source);
    }

    private NewEvent event(String path, JsonReader value) {
      int begin = value.begin();
      Set<String> fields = new HashSet<>();
      value.fields(
          path,
          (name, field) -> {
            EventElements.skipField(path, name, field);
            fields.add(name);
          });
      String json = value.since(begin);
      if (fields.contains("source") || source.isEmpty()) {
        return EventElements.read(json, path);
      }
      // The parser requires a source, so insert a placeholder and replace it afterwards.
      String complete = "{\"source\":\"-\"" + (fields.isEmpty() ? "" : ",") + json.substring(1);
      return EventElements.read(complete, path).toBuilder().source(source.get()).build();
    }

    private void condition(int index, JsonReader value) {
      if (index == MAX_CONDITIONS) {
        throw ProblemException.invalid(
            "conditions", "too many conditions in one append (limit " + MAX_CONDITIONS + ")");
      }
      String path = "conditions[" + index + "]";
      int begin = value.begin();
      Expectation expectation = new Expectation(path);
      value.fields(path, expectation::field);
      conditions.add(
          expectation.scope
              ? scope(value.since(begin), path, expectation)
              : expectation.condition());
    }

    private static Condition scope(String json, String path, Expectation expectation) {
      if (expectation.named) {
        throw ProblemException.invalid(
            path, "a condition must be either an expected version or a scope, not both");
      }
      try {
        return FilterJson.readScope(json);
      } catch (JsonSyntaxException e) {
        throw ProblemException.invalid(path, String.valueOf(e.getMessage()));
      }
    }
  }

  /** Parses an expected-version condition, or detects that the condition is a scope. */
  private static final class Expectation {
    private final String path;
    private boolean scope;
    private boolean named;
    private String source = "";
    private Optional<ExpectedVersion.Expected> version = Optional.empty();

    Expectation(String path) {
      this.path = path;
    }

    void field(String name, JsonReader value) {
      String field = path + "." + name;
      switch (name) {
        case "source" -> {
          named = true;
          source = value.text(field);
        }
        case "version" -> {
          named = true;
          version = Optional.of(version(field, value));
        }
        case "anyOf", "after" -> {
          scope = true;
          value.skip();
        }
        default ->
            throw ProblemException.invalid(field, "unknown field '" + name + "' in a condition");
      }
    }

    private static ExpectedVersion.Expected version(String field, JsonReader value) {
      if (!value.atText()) {
        return new ExpectedVersion.Exactly(value.number(field, 0, Long.MAX_VALUE));
      }
      String text = value.text(field);
      return switch (text) {
        case "none" -> ExpectedVersion.Existence.MUST_NOT_EXIST;
        case "exists" -> ExpectedVersion.Existence.MUST_EXIST;
        default ->
            throw ProblemException.invalid(
                field, "'" + field + "' must be a version, \"none\" or \"exists\"");
      };
    }

    Condition condition() {
      if (source.isEmpty()) {
        throw ProblemException.invalid(path + ".source", "a version condition needs a 'source'");
      }
      return new ExpectedVersion(
          source,
          version.orElseThrow(() ->
              ProblemException.invalid(
                  path + ".version",
                  "a version condition needs a 'version': a number, \"none\" or \"exists\"")));
    }
  }
}
