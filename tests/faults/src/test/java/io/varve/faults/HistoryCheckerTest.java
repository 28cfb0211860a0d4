package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import io.varve.faults.History.Operation;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Appended;
import io.varve.proto.v1.ConcurrencyScope;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.Conflict;
import io.varve.proto.v1.ConflictingEvent;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.FailedCondition;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.SourceVersion;
import io.varve.testing.processes.Attempt;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that {@link HistoryChecker} detects each anomaly, seeded one at a time. */
class HistoryCheckerTest {
  private final History history = new History();
  private final List<RecordedEvent> log = new ArrayList<>();

  /** Builds a valid history with successes, a replay, a conflict, unknown outcomes and reads. */
  private Operation validHistory() {
    for (int i = 0; i < 10; i++) {
      Operation operation = history.begin(Caller.increment("right-" + i, "s", i, i));
      operation.answered(System.nanoTime(), new Attempt.Committed(commit(operation.append())));
      history.read("s", i + 1, System.nanoTime());
    }
    Operation repeated = history.operations().get(3);
    repeated.answered(
        System.nanoTime(),
        new Attempt.Committed(answer(repeated).toBuilder().setReplayed(true).build()));
    Operation loser = history.begin(Caller.increment("loser", "s", 4, 4));
    loser.answered(System.nanoTime(), new Attempt.Conflicted(conflict(loser.append(), 10)));
    Operation unknown = history.begin(Caller.increment("unknown", "s", 10, 10));
    unknown.answered(System.nanoTime(), new Attempt.Unknown("cut"));
    commit(unknown.append());
    Operation neverCommitted = history.begin(Caller.increment("never", "s", 11, 10));
    neverCommitted.answered(System.nanoTime(), new Attempt.Unknown("cut"));
    return repeated;
  }

  private Appended commit(Append append) {
    long first = log.size() + 1L;
    Appended.Builder answer = Appended.newBuilder().setFirstPosition(first);
    append
        .getEventsList()
        .forEach(event ->
            log.add(
                RecordedEvent.newBuilder()
                    .setPosition(log.size() + 1L)
                    .setVersion(
                        1
                            + log.stream()
                                .filter(earlier -> earlier.getSource().equals(event.getSource()))
                                .count())
                    .setSource(event.getSource())
                    .setType(event.getType())
                    .setSourceType(event.getSourceType())
                    .addAllTags(event.getTagsList())
                    .setData(event.getData())
                    .setId(event.getId())
                    .setRecorded(Timestamp.newBuilder().setSeconds(first))
                    .build()));
    RecordedEvent last = log.get(log.size() - 1);
    return answer
        .setLastPosition(last.getPosition())
        .addVersions(
            SourceVersion.newBuilder().setSource(last.getSource()).setVersion(last.getVersion()))
        .setRecorded(last.getRecorded())
        .build();
  }

  private Conflict conflict(Append append, long foundVersion) {
    return Conflict.newBuilder()
        .addFailed(
            FailedCondition.newBuilder()
                .setExpected(append.getConditions(0))
                .setFoundVersion(foundVersion)
                .setNewest(
                    ConflictingEvent.newBuilder()
                        .setPosition(foundVersion)
                        .setSource("s")
                        .setType("Counted")))
        .build();
  }

  private static Appended answer(Operation operation) {
    return operation.answers().stream()
        .map(History.Answer::attempt)
        .filter(Attempt.Committed.class::isInstance)
        .map(attempt -> ((Attempt.Committed) attempt).appended())
        .findFirst()
        .orElseThrow();
  }

  private void assertDetects(String kind) {
    assertThat(HistoryChecker.check(history, log))
        .as("findings of kind '%s'", kind)
        .anyMatch(finding -> finding.startsWith(kind));
  }

  private void edit(int position, java.util.function.UnaryOperator<RecordedEvent.Builder> change) {
    log.set(position - 1, change.apply(log.get(position - 1).toBuilder()).build());
  }

  @Test
  void acceptsValidHistory() {
    validHistory();
    assertThat(HistoryChecker.check(history, log)).isEmpty();
  }

  @Test
  void detectsLostAcknowledgedEvent() {
    validHistory();
    log.remove(log.size() - 2);
    assertDetects("lost");
  }

  @Test
  void detectsLostAcknowledgedTail() {
    validHistory();
    log.subList(7, log.size()).clear();
    assertDetects("lost");
  }

  @Test
  void detectsDuplicateEvent() {
    validHistory();
    commit(history.operations().get(3).append());
    assertDetects("twice");
  }

  @Test
  void detectsRetryWithDifferentResponse() {
    Operation repeated = validHistory();
    repeated.answered(
        System.nanoTime(),
        new Attempt.Committed(
            answer(repeated).toBuilder()
                .setReplayed(true)
                .setRecorded(Timestamp.newBuilder().setSeconds(99))
                .build()));
    assertDetects("answer");
  }

  @Test
  void detectsResponseOfAnotherAppend() {
    validHistory();
    Operation mixedUp = history.begin(Caller.append("mixed-up", "t", 0, 0));
    commit(mixedUp.append());
    mixedUp.answered(System.nanoTime(), new Attempt.Committed(answer(history.operations().get(5))));
    assertDetects("answer");
  }

  @Test
  void detectsRetryNotMarkedAsReplayed() {
    Operation repeated = validHistory();
    repeated.answered(System.nanoTime(), new Attempt.Committed(answer(repeated)));
    assertDetects("decided twice");
  }

  @Test
  void detectsPositionGap() {
    validHistory();
    for (int position = 5; position <= log.size(); position++) {
      edit(position, event -> event.setPosition(event.getPosition() + 1));
    }
    assertDetects("position");
  }

  @Test
  void detectsVersionGap() {
    validHistory();
    edit(5, event -> event.setVersion(6));
    assertDetects("version");
  }

  @Test
  void detectsDecreasingRecordedTime() {
    validHistory();
    edit(5, event -> event.setRecorded(Timestamp.newBuilder().setSeconds(1)));
    assertDetects("recorded");
  }

  @Test
  void detectsEventThatWasNeverSent() {
    validHistory();
    commit(Caller.append("nobody", "t", 0, 0));
    assertDetects("invented");
  }

  @Test
  void detectsAlteredPayload() {
    validHistory();
    edit(5, event -> event.setData(com.google.protobuf.ByteString.copyFromUtf8("other")));
    assertDetects("altered");
  }

  @Test
  void detectsTornAppend() {
    Append two =
        Caller.append("two-a", "t", 0, 0).toBuilder()
            .addEvents(Caller.event("two-b", "t", 0))
            .build();
    Operation operation = history.begin(two);
    operation.answered(System.nanoTime(), new Attempt.Unknown("cut"));
    commit(Append.newBuilder().addEvents(two.getEvents(0)).build());
    assertDetects("torn");
  }

  @Test
  void detectsLostUpdate() {
    validHistory();
    Operation loose = history.begin(Caller.increment("loose", "s", 5, 5));
    loose.answered(System.nanoTime(), new Attempt.Committed(commit(loose.append())));
    assertDetects("condition");
  }

  @Test
  void detectsCommitOfRejectedAppend() {
    validHistory();
    Operation refused = history.begin(Caller.append("refused", "t", 0, 0));
    refused.answered(
        System.nanoTime(),
        new Attempt.NotAppended(ErrorCode.ERROR_CODE_UNAVAILABLE, "certainly not"));
    commit(refused.append());
    assertDetects("refused, yet landed");
  }

  @Test
  void detectsCommitOfConflictingAppend() {
    validHistory();
    Operation loser = history.operations().get(10);
    commit(loser.append());
    assertDetects("refused, yet landed");
  }

  @Test
  void detectsConflictAfterAcknowledgement() {
    Operation repeated = validHistory();
    repeated.answered(System.nanoTime(), new Attempt.Conflicted(conflict(repeated.append(), 10)));
    assertDetects("taken back");
  }

  @Test
  void detectsRetryConflictingWithItsOwnCommit() {
    validHistory();
    Operation unknown = history.operations().get(11);
    unknown.answered(System.nanoTime(), new Attempt.Conflicted(conflict(unknown.append(), 11)));
    assertDetects("denied");
  }

  @Test
  void detectsConflictDespiteMatchingVersion() {
    validHistory();
    Operation loser = history.begin(Caller.increment("loser-2", "s", 11, 4));
    loser.answered(System.nanoTime(), new Attempt.Conflicted(conflict(loser.append(), 11)));
    assertDetects("conflict");
  }

  @Test
  void detectsConflictWithNonexistentVersion() {
    validHistory();
    Operation loser = history.begin(Caller.increment("loser-2", "s", 4, 4));
    loser.answered(System.nanoTime(), new Attempt.Conflicted(conflict(loser.append(), 12)));
    assertDetects("conflict");
  }

  @Test
  void detectsConflictOnConditionNotInRequest() {
    validHistory();
    Operation loser = history.begin(Caller.increment("loser-2", "s", 4, 4));
    Append other =
        Append.newBuilder()
            .addConditions(
                Condition.newBuilder().setConcurrencyScope(ConcurrencyScope.newBuilder()))
            .build();
    loser.answered(System.nanoTime(), new Attempt.Conflicted(conflict(other, 10)));
    assertDetects("conflict");
  }

  @Test
  void detectsRealTimeOrderViolation() {
    Operation first = history.begin(Caller.append("first", "s", 0, 0));
    Append second = Caller.append("second", "t", 0, 0);
    commit(second);
    // Acknowledged before the second is sent, but later in the log.
    first.answered(System.nanoTime(), new Attempt.Committed(commit(first.append())));
    history.begin(second).answered(System.nanoTime(), new Attempt.Unknown("cut"));
    assertDetects("order");
  }

  @Test
  void detectsStaleRead() {
    validHistory();
    history.read("s", 9, System.nanoTime());
    assertDetects("stale read");
  }

  @Test
  void detectsReadOfUncommittedVersion() {
    validHistory();
    history.read("s", 12, System.nanoTime());
    assertDetects("read");
  }

  @Test
  void detectsReadOfVersionNotYetSent() {
    history.read("s", 1, System.nanoTime());
    Operation later = history.begin(Caller.append("later", "s", 0, 0));
    later.answered(System.nanoTime(), new Attempt.Committed(commit(later.append())));
    assertDetects("read");
  }
}
