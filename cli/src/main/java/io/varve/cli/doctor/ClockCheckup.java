package io.varve.cli.doctor;

import io.varve.cli.text.UnitText;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** Checks clock skew among the nodes and against this machine. */
final class ClockCheckup {

  /** The threshold at which nodes also log a warning. */
  private static final Duration FAR = Duration.ofMillis(500);

  private static final String TODO =
      "synchronize the clocks of all machines; docs/runbook.md#clocks-differ";

  private ClockCheckup() {}

  /** A node's clock offset from this machine, and its uncertainty. */
  private record Clock(String node, Duration ahead, Duration error) {}

  static List<Finding> of(Collection<SurveyedNode> nodes) {
    List<Clock> clocks =
        nodes.stream()
            .flatMap(node ->
                node.clockAhead().stream()
                    .map(ahead -> new Clock(node.id(), ahead, node.clockError())))
            .sorted(Comparator.comparing(Clock::ahead))
            .toList();
    if (clocks.isEmpty()) {
      return List.of();
    }
    List<Finding> findings = new ArrayList<>();
    Clock first = clocks.get(0);
    Clock last = clocks.get(clocks.size() - 1);
    Duration apart = last.ahead().minus(first.ahead());
    if (certainlyFar(apart, first.error().plus(last.error()))) {
      findings.add(
          Finding.warning(
              "clocks",
              last.node(),
              "its clock is "
                  + UnitText.seconds(apart)
                  + " ahead of "
                  + first.node()
                  + "'s: recorded times jump, or stand still, when the leader changes",
              TODO));
    } else {
      findings.add(
          Finding.ok("clocks", "", "the nodes' clocks agree within " + UnitText.seconds(apart)));
    }
    Clock middle = clocks.get(clocks.size() / 2);
    if (certainlyFar(middle.ahead().abs(), middle.error())) {
      findings.add(
          Finding.warning(
              "clocks",
              "",
              "this machine's clock is "
                  + UnitText.seconds(middle.ahead().abs())
                  + (middle.ahead().isNegative() ? " ahead of " : " behind ")
                  + middle.node()
                  + "'s",
              TODO));
    }
    return List.copyOf(findings);
  }

  private static boolean certainlyFar(Duration apart, Duration error) {
    return apart.minus(error).compareTo(FAR) > 0;
  }
}
