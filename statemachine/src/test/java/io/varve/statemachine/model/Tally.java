package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.Conflict;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.testing.seeds.Seeds;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Counts the cases that a run covered, to detect a degenerate generator. */
final class Tally {

  private static final double MIN_PERCENT = 2;

  /** In a short run, shares vary by a factor of two, so this only shows that a case occurs. */
  private static final double MIN_PERCENT_OF_A_SHORT_RUN = 0.4;

  private static final int SHORT_RUN = 1_000;

  /** Low enough for a property that leaves a few of its 50 seeds to the quick tier. */
  private static final int MIN_TRIES = 45;

  private static final List<String> KINDS =
      List.of(
          "appended",
          "conflict",
          "conflict of several conditions",
          "replayed",
          "refused INVALID_ARGUMENT",
          "refused APPEND_ID_REUSED",
          "refused FATE_UNKNOWN",
          "refused OUT_OF_RANGE",
          "refused NOT_FOUNDED",
          "multi-source appends",
          "check-only appends",
          "origin runs landed",
          "origin runs landed, some of them skipped",
          "origin runs replayed",
          "origin runs with voids",
          "refused SEQUENCE_GAP",
          "refused ORIGIN_DIVERGED",
          "keys set and removed",
          "scopes from the start",
          "scopes in mid-log",
          "expected versions");

  private final Map<String, Long> counts = new TreeMap<>();
  private final Set<ByteString> sent = new HashSet<>();
  private long appends;
  private long tries;

  /** Starts a new history. */
  void nextTry() {
    sent.clear();
    tries++;
  }

  /** Counts one occurrence of a case. */
  void count(String what) {
    counts.merge(what, 1L, Long::sum);
  }

  /** Counts appends by outcome and by kind of request. */
  void count(AppendBatch batch, List<AppendOutcome> outcomes, long head) {
    for (int i = 0; i < batch.getAppendsCount(); i++) {
      appends++;
      Append append = batch.getAppends(i);
      count(kind(append, outcomes.get(i)));
      if (append.getEventsList().stream().map(NewEvent::getSource).distinct().count() > 1) {
        count("multi-source appends");
      }
      if (append.getEventsList().stream().anyMatch(NewEvent::getTombstone)) {
        count("keys set and removed");
      }
      if (outcomes.get(i) instanceof Appended appended && append.hasOrigin()) {
        countRun(append, appended);
      }
      if (append.getConditionsCount() > 1) {
        count("appends with several conditions");
      }
      if (append.getEventsCount() == 0 && !append.hasOrigin()) {
        count("check-only appends");
      }
      if (append.hasAppendId() && !sent.add(append.getAppendId().getId())) {
        count("append ids sent again");
      }
      for (Condition condition : append.getConditionsList()) {
        if (condition.hasConcurrencyScope()) {
          long after = condition.getConcurrencyScope().getAfter();
          count(
              after == 0
                  ? "scopes from the start"
                  : after > 0 && after < head
                      ? "scopes in mid-log"
                      : "scopes at the head or above");
        } else if (condition.hasExpectedVersion()) {
          count("expected versions");
        }
      }
    }
  }

  private void countRun(Append append, Appended appended) {
    if (append.getOrigin().getVoidsCount() > 0) {
      count("origin runs with voids");
    }
    if (!appended.replayed()) {
      long committed =
          appended.firstPosition() == 0
              ? 0
              : appended.lastPosition() - appended.firstPosition() + 1;
      long events = append.getEventsCount();
      count(committed < events ? "origin runs landed, some of them skipped" : "origin runs landed");
    }
  }

  private static String kind(Append append, AppendOutcome outcome) {
    if (outcome instanceof Appended appended) {
      if (append.hasOrigin()) {
        return appended.replayed() ? "origin runs replayed" : "appended by origin";
      }
      return appended.replayed() ? "replayed" : "appended";
    } else if (outcome instanceof Conflict conflict) {
      return conflict.failed().size() > 1 ? "conflict of several conditions" : "conflict";
    }
    return "refused " + ((Refused) outcome).refusal();
  }

  /** Returns a case's occurrences per hundred appends. */
  double percent(String what) {
    return appends == 0 ? 0 : 100.0 * counts.getOrDefault(what, 0L) / appends;
  }

  /**
   * Asserts that every kind of append makes up at least {@value #MIN_PERCENT} percent, or {@value
   * #MIN_PERCENT_OF_A_SHORT_RUN} in a run of fewer than {@value #SHORT_RUN} histories. Skips very
   * short runs, such as the replay of one history.
   *
   * @param seeds the seeds that were counted
   * @param more additional required cases
   */
  void assertShares(Seeds seeds, List<String> more) {
    assertOnlyShares(seeds, Stream.concat(KINDS.stream(), more.stream()).toList());
  }

  /** Like {@link #assertShares}, for these kinds alone. */
  void assertOnlyShares(Seeds seeds, List<String> kinds) {
    if (tries < MIN_TRIES) {
      return;
    }
    double minPercent = tries < SHORT_RUN ? MIN_PERCENT_OF_A_SHORT_RUN : MIN_PERCENT;
    for (String what : kinds) {
      assertThat(percent(what))
          .as("%s: share of %s in %s", seeds, what, this)
          .isGreaterThanOrEqualTo(minPercent);
    }
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append(String.format("%d histories, %d appends%n", tries, appends));
    counts.forEach((what, count) ->
        text.append(String.format("%8d %6.1f %% %s%n", count, percent(what), what)));
    return text.toString();
  }
}
