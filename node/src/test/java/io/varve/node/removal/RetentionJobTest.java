package io.varve.node.removal;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.metrics.Metrics;
import io.varve.node.LocalReplicator;
import io.varve.node.Requests;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.node.scheduling.ManualClock;
import io.varve.node.scheduling.Time;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Rule;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.store.write.ExpireOperation;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Retention in virtual time. */
class RetentionJobTest {

  private final ManualClock clock = new ManualClock();
  private final LocalReplicator raft;
  private final LeaderContext leader;
  private final RetentionJob retention;
  private volatile boolean clocksAgree = true;
  private volatile Runnable whileExpiring = () -> {};

  /** Makes expiry take a millisecond per event, with concurrent appends. */
  private final class BusyClock implements Time {
    private long expired;

    @Override
    public long nanoTime() {
      if (raft.reader().gone().expired() > expired + 1_000) {
        expired = raft.reader().gone().expired();
        leader.append(Requests.event("other", "Seen"));
        whileExpiring.run();
      }
      return clock.nanoTime() + expired * 1_000_000;
    }

    @Override
    public void parkUntil(long deadline) {
      clock.parkUntil(deadline - expired * 1_000_000);
    }
  }

  RetentionJobTest(@TempDir Path directory) {
    raft = new LocalReplicator(directory, 1_000);
    leader = new LeaderContext(raft, raft.logs(), clock);
    raft.activate();
    Rule.Builder rule = Rule.newBuilder().setPrefix("beat");
    rule.getMaxAgeBuilder().setSeconds(600);
    leader.append(RuleRecords.set("", rule.build()));
    leader.append(Requests.event("beat", "Seen"));
    retention =
        RetentionJob.start(
            leader,
            new RuleChanges(leader),
            List.of(),
            () -> Optional.of(clock.instant()).filter(time -> clocksAgree),
            new BusyClock(),
            new Metrics());
  }

  @AfterEach
  void close() {
    retention.close();
    raft.close();
  }

  private long expiredAfter(int seconds) {
    clock.advance(Duration.ofSeconds(seconds));
    return raft.reader().gone().expired();
  }

  @Test
  void eachEventExpiresAtItsAge() {
    assertThat(expiredAfter(300)).isZero();
    leader.append(Requests.event("beat", "Seen"));

    assertThat(expiredAfter(299)).isZero();
    assertThat(expiredAfter(3)).isOne();
    assertThat(expiredAfter(297)).isOne();
    assertThat(expiredAfter(3)).isEqualTo(2);
  }

  @Test
  void onlyALeaderWithAnAgreedTimeExpiresEvents() {
    raft.setLeader(Optional.of("n2"));
    assertThat(expiredAfter(700)).isZero();

    clocksAgree = false;
    raft.setLeader(Optional.of("n1"));
    assertThat(expiredAfter(700)).isZero();

    clocksAgree = true;
    assertThat(expiredAfter(2)).isOne();
  }

  @Test
  void lostCommandIsRepeatedAndARemovedRuleStopsAtOnce() {
    raft.nextFates(LocalReplicator.Fate.LOST);
    assertThat(expiredAfter(604)).isOne();

    leader.append(Requests.event("beat", "Seen"));
    assertThat(expiredAfter(599)).isOne();
    leader.append(RuleRecords.remove("", "beat"));
    assertThat(expiredAfter(600)).isOne();
  }

  private void appendBeats() {
    AppendBatch.Builder batch =
        AppendBatch.newBuilder().setRecordedMicros(clock.instant().toEpochMilli() * 1_000);
    batch
        .addAppendsBuilder()
        .addAllEvents(Collections.nCopies(10_000, Requests.event("beat", "Seen")));
    leader.replicate(Command.newBuilder().setAppendBatch(batch));
  }

  @Test
  void oldBacklogYieldsToAppends() {
    appendBeats();
    assertThat(expiredAfter(602)).isEqualTo(ExpireOperation.MAX_POSITIONS);
    assertThat(expiredAfter(60)).isEqualTo(10_001);
  }

  @Test
  void expiryDoesNotYieldWhileTheLogGrowsFaster() {
    appendBeats();
    assertThat(expiredAfter(599)).isZero();
    appendBeats();
    assertThat(expiredAfter(3)).isEqualTo(10_001);
  }

  @Test
  void slowGrowthDuringALongPauseCausesNoBurst() {
    assertThat(expiredAfter(4)).isZero();
    clocksAgree = false;
    appendBeats();
    assertThat(expiredAfter(700)).isZero();
    clocksAgree = true;

    assertThat(expiredAfter(3)).isEqualTo(ExpireOperation.MAX_POSITIONS);
  }

  private LogReader tenantWithOneDueEvent() {
    leader.replicate(CommandFactory.create(List.of("tenant"), clock.instant()));
    leader.replicate(
        CommandFactory.append(
            "tenant",
            Append.newBuilder()
                .addEvents(Requests.event("a", "Seen"))
                .addEvents(Requests.event("a", "Seen")),
            clock.instant()));
    return leader.log("tenant");
  }

  @Test
  void ruleChangesInAnotherLogDoNotInterruptAPass() {
    appendBeats();
    assertThat(expiredAfter(599)).isZero();
    appendBeats();
    AtomicInteger changes = new AtomicInteger();
    whileExpiring =
        () ->
            leader.append(
                RuleRecords.set(
                    "tenant", Rule.newBuilder().setMaxCount(changes.incrementAndGet()).build()));

    assertThat(expiredAfter(2)).isEqualTo(10_001);
    assertThat(changes).hasValueGreaterThan(1);
  }

  @Test
  void removingARuleEndsItsRunningPass() {
    appendBeats();
    whileExpiring = () -> leader.append(RuleRecords.remove("", "beat"));

    assertThat(expiredAfter(700)).isEqualTo(ExpireOperation.MAX_POSITIONS);
  }

  @Tag("integration")
  @Test
  void backlogDoesNotStarveOtherLogs() {
    LogReader tenant = tenantWithOneDueEvent();
    for (int i = 0; i < 5; i++) {
      appendBeats();
    }
    assertThat(expiredAfter(602)).isPositive();
    leader.append(RuleRecords.set("tenant", Rule.newBuilder().setMaxCount(1).build()));

    assertThat(expiredAfter(80)).isLessThan(50_000);
    assertThat(tenant.gone().expired()).isOne();
    assertThat(expiredAfter(400)).isEqualTo(50_001);
  }
}
