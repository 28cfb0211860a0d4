package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.VerdictChecker.IntentState;
import io.varve.faults.VerdictChecker.Move;
import io.varve.faults.VerdictChecker.Verdict;
import io.varve.faults.VerdictChecker.Visitor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Seeds one anomaly at a time into a valid history. */
class VerdictCheckerTest {
  private final List<IntentState> intents =
      new ArrayList<>(
          List.of(new IntentState("1", "", "accepted"), new IntentState("2", "", "refused")));
  private final List<Verdict> verdicts =
      new ArrayList<>(List.of(new Verdict("c", "1", true), new Verdict("c", "2", false)));
  private final List<Move> moves = new ArrayList<>(List.of(new Move("1", "c", "A", true)));
  private final Map<String, String> seats = new HashMap<>(Map.of("A", "c"));
  private final List<String> shown = new ArrayList<>();

  private List<String> kinds() {
    return VerdictChecker.check(List.of(new Visitor("c", intents, seats, shown)), verdicts, moves)
        .stream()
        .map(finding -> finding.substring(0, finding.indexOf(':')))
        .toList();
  }

  private void accept(String buildsOn, String seat) {
    intents.add(new IntentState("3", buildsOn, "accepted"));
    verdicts.add(new Verdict("c", "3", true));
    moves.add(new Move("3", "c", seat, true));
    seats.put(seat, "c");
  }

  @Test
  void acceptsValidHistory() {
    accept("1", "B");
    assertThat(kinds()).isEmpty();
  }

  @Test
  void detectsDuplicateVerdict() {
    verdicts.add(verdicts.get(1));
    assertThat(kinds()).containsExactly("verdicts");
  }

  @Test
  void detectsMissingVerdict() {
    intents.add(new IntentState("3", "", "pending"));
    assertThat(kinds()).containsExactly("verdicts");
  }

  @Test
  void detectsReorderedVerdicts() {
    Collections.reverse(verdicts);
    assertThat(kinds()).containsExactly("verdicts");
  }

  @Test
  void detectsEventOfRefusedIntent() {
    moves.add(new Move("2", "c", "B", true));
    seats.put("B", "c");
    assertThat(kinds()).containsExactly("events");
  }

  @Test
  void detectsDoubleBookedSeat() {
    accept("", "A");
    assertThat(kinds()).containsExactly("overbooked");
  }

  @Test
  void detectsAcceptedIntentWithRefusedDependency() {
    accept("2", "B");
    assertThat(kinds()).containsExactly("built on a refusal");
  }

  @Test
  void detectsRefusedIntentStillInView() {
    shown.add("2");
    seats.put("B", "c");
    assertThat(kinds()).containsExactly("shown after its refusal", "seats");
  }
}
