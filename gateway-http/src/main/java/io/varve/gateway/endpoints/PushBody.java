package io.varve.gateway.endpoints;

import io.varve.client.NewEvent;
import io.varve.client.Origin;
import io.varve.gateway.http.Problem;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.http.Query;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * The body of a push: a run of consecutive events from a client's buffer. Immutable.
 *
 * @param logIdentity the log identity that the client expects
 * @param clientId the client id given in the request
 * @param firstSequence the first element's sequence number
 */
record PushBody(
    Optional<UUID> logIdentity,
    Optional<String> clientId,
    String bufferId,
    long firstSequence,
    List<Element> elements) {

  /** Equals the event limit of one append. */
  static final int MAX_ELEMENTS = 4_096;

  PushBody {
    elements = List.copyOf(elements);
  }

  /**
   * The content of one sequence number.
   *
   * @param event the event; empty for a void
   */
  record Element(Optional<NewEvent> event) {}

  /**
   * Parses a body.
   *
   * @throws ProblemException naming the invalid field and its event's sequence number
   */
  static PushBody read(String json) {
    Reading reading = new Reading();
    JsonReader.object(json, reading::field);
    return reading.body();
  }

  Origin origin(String client) {
    List<Long> voids = new ArrayList<>();
    for (int i = 0; i < elements.size(); i++) {
      if (elements.get(i).event().isEmpty()) {
        voids.add(firstSequence + i);
      }
    }
    return new Origin(client, bufferId, firstSequence, voids);
  }

  /** The events of the run, without its voids. */
  List<NewEvent> events() {
    return elements.stream().flatMap(element -> element.event().stream()).toList();
  }

  long lastSequence() {
    return firstSequence + elements.size() - 1;
  }

  /** Returns the element index of the nth event. */
  int elementOfEvent(int nth) {
    return nthElement(nth, true);
  }

  /** Returns the element index of the nth void. */
  int elementOfVoid(int nth) {
    return nthElement(nth, false);
  }

  private int nthElement(int nth, boolean events) {
    int seen = -1;
    for (int i = 0; i < elements.size(); i++) {
      if (elements.get(i).event().isPresent() == events && ++seen == nth) {
        return i;
      }
    }
    throw new IllegalArgumentException("the run has no element " + nth);
  }

  /** Collects the fields of a body. */
  private static final class Reading {
    private Optional<UUID> logIdentity = Optional.empty();
    private Optional<String> clientId = Optional.empty();
    private Optional<String> bufferId = Optional.empty();
    private boolean run;
    private long firstSequence;
    private final List<Element> elements = new ArrayList<>();

    void field(String name, JsonReader value) {
      switch (name) {
        case "logIdentity" -> logIdentity = Optional.of(Query.uuid(name, value.text(name)));
        case "clientId" -> clientId = Optional.of(named(name, value));
        case "bufferId" -> bufferId = Optional.of(named(name, value));
        case "events" -> {
          run = true;
          value.array(name, index -> element(index, value));
        }
        default -> throw ProblemException.invalid(name, "unknown field '" + name + "' in a push");
      }
    }

    PushBody body() {
      if (bufferId.isEmpty()) {
        throw ProblemException.invalid("bufferId", "a push needs a 'bufferId'");
      }
      if (!run || elements.isEmpty()) {
        throw ProblemException.invalid(
            "events", "a push needs 'events' with 1 to " + MAX_ELEMENTS + " elements");
      }
      return new PushBody(logIdentity, clientId, bufferId.get(), firstSequence, elements);
    }

    private static String named(String name, JsonReader value) {
      String text = value.text(name);
      if (text.isEmpty()) {
        throw ProblemException.invalid(name, "'" + name + "' is empty");
      }
      return text;
    }

    private void element(int index, JsonReader value) {
      if (index == MAX_ELEMENTS) {
        throw ProblemException.invalid(
            "events", "too many events in one push (limit " + MAX_ELEMENTS + ")");
      }
      String path = "events[" + index + "]";
      int begin = value.begin();
      ElementFields fields = new ElementFields(path);
      Optional<Problem> problem = Optional.empty();
      try {
        value.fields(path, fields::field);
      } catch (ProblemException e) {
        // Parsing cannot continue. If clientSeq was not reached, report the expected number.
        problem = Optional.of(e.problem());
      }
      long number = fields.number(elements.isEmpty() ? 0 : firstSequence + index, problem);
      if (elements.isEmpty()) {
        firstSequence = number;
      } else if (number != firstSequence + index) {
        throw ProblemException.invalid(
            path + ".clientSeq",
            "sequence numbers must be consecutive: after "
                + (firstSequence + index - 1)
                + ", expected "
                + (firstSequence + index)
                + " but got "
                + number);
      }
      if (problem.isPresent()) {
        throw new ProblemException(problem.get().clientSeq(number));
      }
      try {
        fields.checkVoid();
        elements.add(
            new Element(
                fields.isVoid
                    ? Optional.empty()
                    : Optional.of(EventElements.read(value.since(begin), path))));
      } catch (ProblemException e) {
        throw new ProblemException(e.problem().clientSeq(number));
      }
    }
  }

  /** An element's sequence number and void flag. */
  private static final class ElementFields {
    private final String path;
    private long clientSeq;
    private boolean isVoid;
    private String other = "";

    ElementFields(String path) {
      this.path = path;
    }

    void field(String name, JsonReader value) {
      if (name.equals("clientSeq")) {
        clientSeq = value.number(path + "." + name, 1, Long.MAX_VALUE - MAX_ELEMENTS);
      } else if (name.equals("void")) {
        value.requireTrue(path + "." + name);
        isVoid = true;
      } else {
        EventElements.skipField(path, name, value);
        other = name;
      }
    }

    long number(long expected, Optional<Problem> problem) {
      if (clientSeq != 0) {
        return clientSeq;
      }
      if (problem.isEmpty() || expected == 0) {
        throw new ProblemException(
            problem.orElseGet(() ->
                Problem.invalid(
                    path + ".clientSeq", "each element needs a 'clientSeq' of 1 or more")));
      }
      return expected;
    }

    void checkVoid() {
      if (isVoid && !other.isEmpty()) {
        throw ProblemException.invalid(
            path + "." + other, "a void may only have 'clientSeq', not '" + other + "'");
      }
    }
  }
}
