package io.varve.faults;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Checks the guarantees of intents, and the invariants of the seat booking workload. */
final class VerdictChecker {
  /**
   * An intent's final state on its device.
   *
   * @param buildsOn the id of the intent that it depends on, or empty
   * @param state {@code accepted}, {@code refused}, {@code pending} or {@code unknown}
   */
  record IntentState(String id, String buildsOn, String state) {}

  /**
   * A device's final state.
   *
   * @param wishes its intents, in the order written
   * @param seats each seat's holder in its view
   * @param shownAfterRefusal the intents that stayed in its view after it learned of their refusal
   */
  record Visitor(
      String client,
      List<IntentState> wishes,
      Map<String, String> seats,
      List<String> shownAfterRefusal) {}

  /** A verdict in the log. */
  record Verdict(String client, String intent, boolean accepted) {}

  /** A decided event in the log: a client takes a seat, or returns it. */
  record Move(String intent, String client, String seat, boolean takes) {}

  private VerdictChecker() {}

  /**
   * Returns the violations, each prefixed with its kind. Verdicts and moves must be in log order.
   */
  static List<String> check(List<Visitor> visitors, List<Verdict> verdicts, List<Move> moves) {
    List<String> findings = new ArrayList<>();
    Map<String, String> seats = new HashMap<>();
    for (Move move : moves) {
      if (move.takes()
          ? seats.put(move.seat(), move.client()) != null
          : !seats.remove(move.seat(), move.client())) {
        findings.add("overbooked: " + move);
      }
    }
    List<String> accepted =
        verdicts.stream().filter(Verdict::accepted).map(Verdict::intent).toList();
    if (!accepted.equals(moves.stream().map(Move::intent).toList())) {
      findings.add("events: they are not one for each accepted intent");
    }
    for (Visitor visitor : visitors) {
      List<Verdict> known =
          visitor.wishes().stream()
              .filter(intent -> List.of("accepted", "refused").contains(intent.state()))
              .map(intent ->
                  new Verdict(visitor.client(), intent.id(), intent.state().equals("accepted")))
              .toList();
      List<Verdict> given =
          verdicts.stream().filter(verdict -> verdict.client().equals(visitor.client())).toList();
      if (known.size() != visitor.wishes().size() || !known.equals(given)) {
        findings.add("verdicts: a device has " + visitor.wishes() + ", and the log " + given);
      }
      visitor.wishes().stream()
          .filter(intent -> accepted.contains(intent.id()) && !intent.buildsOn().isEmpty())
          .filter(intent -> !accepted.contains(intent.buildsOn()))
          .forEach(intent -> findings.add("built on a refusal: " + intent));
      visitor.shownAfterRefusal().forEach(id -> findings.add("shown after its refusal: " + id));
      if (!visitor.seats().equals(seats)) {
        findings.add("seats: a device shows " + visitor.seats() + ", and the log has " + seats);
      }
    }
    return findings;
  }
}
