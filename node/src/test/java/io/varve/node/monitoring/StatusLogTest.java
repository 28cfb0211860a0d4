package io.varve.node.monitoring;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.cluster.RaftStatus;
import io.varve.proto.v1.MemberRole;
import io.varve.testing.logging.LogCapture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated("captures the log of all threads")
class StatusLogTest {

  @AutoClose private final LogCapture logged = LogCapture.ofAllThreads();
  private Optional<String> notReady = Optional.of("it opens its store");
  private Optional<RaftStatus> standing = Optional.empty();
  private Map<String, String> absent = Map.of();
  private long nanos = Long.MAX_VALUE - 1_000;
  private final StatusLog log = new StatusLog("n1", () -> notReady, () -> nanos);

  @BeforeEach
  void follow() {
    log.follow(() -> standing, () -> absent);
  }

  @AfterEach
  void close() {
    log.close();
  }

  /** Runs two status checks, and returns the lines they logged. */
  private List<String> pollLog() {
    log.look();
    log.look();
    List<String> lines = logged.lines(StatusLog.class);
    logged.clear();
    return lines;
  }

  private void advanceLogInterval() {
    nanos += StatusLog.REASONS_APART.toNanos();
  }

  private static Optional<RaftStatus> standing(MemberRole role, String leader, long term) {
    return Optional.of(new RaftStatus(role, Optional.of(leader).filter(l -> !l.isEmpty()), term));
  }

  @Test
  void normalStartLogsReadyOnce() {
    assertThat(pollLog()).isEmpty();
    notReady = Optional.of("the log is not founded yet");
    assertThat(pollLog()).isEmpty();
    notReady = Optional.empty();
    assertThat(pollLog()).containsExactly("INFO n1 is ready");
    advanceLogInterval();
    assertThat(pollLog()).isEmpty();
  }

  @Test
  void slowStartLogsEachReasonOnce() {
    advanceLogInterval();
    assertThat(pollLog()).containsExactly("INFO n1 is not ready: it opens its store");
    notReady = Optional.of("it waits for n2");
    assertThat(pollLog()).isEmpty();
    advanceLogInterval();
    assertThat(pollLog()).containsExactly("INFO n1 is not ready: it waits for n2");
    advanceLogInterval();
    assertThat(pollLog()).isEmpty();
  }

  @Test
  void changingReasonsDoNotFloodLog() {
    List<String> lines = new ArrayList<>();
    for (int i = 0; i < 1_000; i++) {
      notReady = Optional.of(i % 2 == 0 ? "it waits for n2" : "it waits for n3");
      advanceLogInterval();
      lines.addAll(pollLog());
    }
    assertThat(lines).hasSize(2);
    for (int i = 0; i < 1_000; i++) {
      notReady = Optional.of(i + " MiB are free");
      advanceLogInterval();
      lines.addAll(pollLog());
    }
    assertThat(lines).hasSize(StatusLog.MAX_REASONS);
  }

  @Test
  void losingReadinessLogsWarningWithReason() {
    notReady = Optional.empty();
    assertThat(pollLog()).containsExactly("INFO n1 is ready");
    notReady = Optional.of("it knows no leader");
    assertThat(pollLog()).containsExactly("WARN n1 is not ready: it knows no leader");
    notReady = Optional.empty();
    assertThat(pollLog()).containsExactly("INFO n1 is ready");
    notReady = Optional.of("it knows no leader");
    assertThat(pollLog()).containsExactly("WARN n1 is not ready: it knows no leader");
  }

  @Test
  void stateSeenInOnlyOneCheckIsNotLogged() {
    notReady = Optional.empty();
    standing = standing(MemberRole.MEMBER_ROLE_FOLLOWER, "n2", 3);
    assertThat(pollLog()).containsExactly("INFO n1 follows n2 in term 3", "INFO n1 is ready");
    notReady = Optional.of("it knows no leader");
    standing = standing(MemberRole.MEMBER_ROLE_FOLLOWER, "n2", 4);
    log.look();
    notReady = Optional.empty();
    standing = standing(MemberRole.MEMBER_ROLE_FOLLOWER, "n3", 4);
    assertThat(pollLog()).containsExactly("INFO n1 follows n3 in term 4");
  }

  @Test
  void roleChangesAreLoggedWithLeaderAndTerm() {
    standing = standing(MemberRole.MEMBER_ROLE_LISTENER, "n2", 3);
    assertThat(pollLog()).containsExactly("INFO n1 listens to n2, without a vote, in term 3");
    standing = standing(MemberRole.MEMBER_ROLE_FOLLOWER, "n2", 3);
    assertThat(pollLog()).containsExactly("INFO n1 follows n2 in term 3");
    // The readiness message already reports a missing leader.
    standing = standing(MemberRole.MEMBER_ROLE_CANDIDATE, "", 4);
    assertThat(pollLog()).isEmpty();
    standing = standing(MemberRole.MEMBER_ROLE_LEADER, "n1", 4);
    assertThat(pollLog()).containsExactly("INFO n1 leads in term 4");
  }

  @Test
  void deposedLeaderIsNotLoggedAsFollowingItself() {
    standing = standing(MemberRole.MEMBER_ROLE_LEADER, "n1", 4);
    assertThat(pollLog()).containsExactly("INFO n1 leads in term 4");
    standing = standing(MemberRole.MEMBER_ROLE_FOLLOWER, "n1", 4);
    assertThat(pollLog()).isEmpty();
  }

  @Test
  void unresponsiveMemberAndRecoveryAreEachLoggedOnce() {
    notReady = Optional.empty();
    assertThat(pollLog()).containsExactly("INFO n1 is ready");
    absent = Map.of("n2", "n2 at b:1 does not answer");
    assertThat(pollLog()).isEmpty();
    advanceLogInterval();
    assertThat(pollLog()).containsExactly("WARN n2 at b:1 does not answer");
    advanceLogInterval();
    assertThat(pollLog()).isEmpty();
    absent = Map.of();
    assertThat(pollLog()).containsExactly("INFO n2 answers again");
    absent = Map.of("n2", "n2 at b:1 does not answer");
    assertThat(pollLog()).isEmpty();
    absent = Map.of();
    advanceLogInterval();
    assertThat(pollLog()).isEmpty();
  }

  @Test
  void failingStatusSupplierLogsNothingAndChecksContinue() {
    notReady = Optional.empty();
    log.follow(
        () -> {
          throw new IllegalStateException("closed");
        },
        () -> absent);
    assertThat(pollLog()).isEmpty();
    log.follow(() -> standing, () -> absent);
    assertThat(pollLog()).containsExactly("INFO n1 is ready");
  }
}
