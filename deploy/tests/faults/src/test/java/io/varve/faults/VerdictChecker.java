package io.varve.faults;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Finds where intents, or the theatre that they are about, have broken a promise. */
final class VerdictChecker {
  /**
   * An intent as its device knows it in the end.
   *
   * @param buildsOn an earlier id, or empty
   * @param state {@code accepted}, {@code refused}, {@code pending} or {@code unknown}
   */
  record Wish(String id, String buildsOn, String state) {}

  /**
   * A device in the end.
   *
   * @param wishes in the order in which they were written
   * @param seats which client it shows on each seat
   * @param shownAfterRefusal the intents that it has shown when it knew them as refused
   */
  record Visitor(
      String client,
      List<Wish> wishes,
      Map<String, String> seats,
      List<String> shownAfterRefusal) {}

  /** A verdict in the log. */
  record Verdict(String client, String intent, boolean accepted) {}

  /** A decided event in the log: a client takes a seat, or returns it. */
  record Move(String intent, String client, String seat, boolean takes) {}

  private VerdictChecker() {}

  /**
   * What is wrong, each finding beginning with its kind. Verdicts and moves are in the log's order.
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
              .filter(wish -> List.of("accepted", "refused").contains(wish.state()))
              .map(
                  wish -> new Verdict(visitor.client(), wish.id(), wish.state().equals("accepted")))
              .toList();
      List<Verdict> given =
          verdicts.stream().filter(verdict -> verdict.client().equals(visitor.client())).toList();
      if (known.size() != visitor.wishes().size() || !known.equals(given)) {
        findings.add("verdicts: a device has " + visitor.wishes() + ", and the log " + given);
      }
      visitor.wishes().stream()
          .filter(wish -> accepted.contains(wish.id()) && !wish.buildsOn().isEmpty())
          .filter(wish -> !accepted.contains(wish.buildsOn()))
          .forEach(wish -> findings.add("built on a refusal: " + wish));
      visitor.shownAfterRefusal().forEach(id -> findings.add("shown after its refusal: " + id));
      if (!visitor.seats().equals(seats)) {
        findings.add("seats: a device shows " + visitor.seats() + ", and the log has " + seats);
      }
    }
    return findings;
  }
}
