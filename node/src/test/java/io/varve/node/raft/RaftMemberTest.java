package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.node.cluster.WithOwnCluster;
import io.varve.proto.v1.MemberRole;
import io.varve.testing.Elections;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.io.File;
import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotResult;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the workarounds for Ratis's elections and shutdown against real Ratis servers. */
@Elections
@Tag("integration")
class RaftMemberTest extends WithOwnCluster {

  @Test
  void newLeaderSendsNothingUntilItsOwnVoteIsDurable() {
    cluster = TestCluster.raftOnly(directory, 2, TestCluster.STEADY).start().awaitReady();
    String leader = cluster.awaitLeader();
    String successor = cluster.othersThan(leader).get(0);
    RaftMember voter = member(leader);
    RaftMember candidate = member(successor);

    // Holding this lock stalls the fsync of the directory.
    synchronized (candidate.disk()) {
      voter.handOver(successor);
      Eventually.holds("the election", () -> candidate.role() == MemberRole.MEMBER_ROLE_LEADER);
      Eventually.throughout(
          "the voter knows no leader",
          Duration.ofSeconds(1),
          () -> voter.leader().isEmpty(),
          () -> voter.leader().toString());
    }

    Eventually.holds("a heartbeat", () -> voter.leader().equals(Optional.of(successor)));
  }

  @Test
  void interruptedAppenderThreadDoesNotFailTheDisk() throws IOException {
    RaftMember member = startSingleNode();
    Path storage = member.division().getRaftStorage().getStorageDir().getCurrentDir().toPath();
    // Only a directory that has changed is synced.
    Files.setLastModifiedTime(storage, FileTime.from(Instant.now()));

    Thread.currentThread().interrupt();
    member.disk().requireDurableVote();
    member.disk().onSuspicion(new IOException("a request has failed"));

    assertThat(Thread.interrupted()).isTrue();
    assertThat(member.disk().failure()).isNull();
  }

  @Test
  void ratisDrawsLongerElectionTimeoutsAfterTermsWithoutALeader() throws Exception {
    Duration timeout = Duration.ofSeconds(5);
    cluster =
        TestCluster.raftOnly(
                directory,
                1,
                TestCluster.STEADY.toBuilder()
                    .electionTimeoutMin(timeout)
                    .electionTimeoutMax(timeout)
                    .build())
            .start()
            .awaitReady();
    RaftServer.Division division = member("n1").division();
    Class<?> server = RatisInternals.impl("RaftServerImpl");
    Method draw = RatisInternals.method(server, "getRandomElectionTimeout", TimeDuration.class);
    assertThat(draw.invoke(division)).isEqualTo(RaftProps.millis(timeout));

    // The lock keeps the next election from starting.
    synchronized (division) {
      RatisInternals.method(
              server,
              "changeToFollowerAndPersistMetadata",
              CompletableFuture.class,
              long.class,
              boolean.class,
              Object.class)
          .invoke(division, division.getInfo().getCurrentTerm() + 3, false, "test");

      assertThat(draw.invoke(division)).isEqualTo(RaftProps.millis(timeout.multipliedBy(4)));
    }
  }

  @Test
  void snapshotTransferFailsOnceAnotherHasStarted() throws IOException {
    cluster = TestCluster.raftOnly(directory, 2, TestCluster.STEADY).start().awaitReady();
    String leader = cluster.awaitLeader();
    RaftServer.Division follower = member(cluster.othersThan(leader).get(0)).division();
    long term = follower.getInfo().getCurrentTerm();
    sendChunk(follower, leader, term, "running", 0);
    sendChunk(follower, leader, term, "delayed", 0);

    assertThatThrownBy(() -> sendChunk(follower, leader, term, "running", 1))
        .hasMessage("snapshot transfer running was superseded");

    sendChunk(follower, leader, term, "retry", 0);
    assertThat(sendChunk(follower, leader, term - 1, "deposed", 0))
        .isEqualTo(InstallSnapshotResult.NOT_LEADER);
    assertThat(sendChunk(follower, leader, term, "retry", 1))
        .isEqualTo(InstallSnapshotResult.SUCCESS);
    File transfers = follower.getRaftStorage().getStorageDir().getTmpDir();
    Eventually.holds(() -> List.of(transfers.list()).equals(List.of("snapshot-retry")));
  }

  private static InstallSnapshotResult sendChunk(
      RaftServer.Division to, String leader, long term, String transfer, int index)
      throws IOException {
    InstallSnapshotRequestProto.Builder request =
        InstallSnapshotRequestProto.newBuilder().setLeaderTerm(term);
    request
        .getServerRequestBuilder()
        .setRequestorId(RaftPeerId.valueOf(leader).toByteString())
        .getRaftGroupIdBuilder()
        .setId(to.getGroup().getGroupId().toByteString());
    request
        .getSnapshotChunkBuilder()
        .setRequestId(transfer)
        .setRequestIndex(index)
        .setTermIndex(TermIndex.valueOf(term, 1_000_000).toProto());
    return to.getRaftServer().installSnapshot(request.build()).getResult();
  }

  @Test
  void onlyVoterLeadsWithoutWaitingForItsElectionTimeout() {
    Duration hour = Duration.ofHours(1);
    cluster =
        TestCluster.raftOnly(
            directory,
            1,
            TestCluster.STEADY.toBuilder()
                .electionTimeoutMin(hour)
                .electionTimeoutMax(hour)
                .build());

    assertThat(cluster.start().awaitLeader()).isEqualTo("n1");
    cluster.stop();
    assertThat(cluster.start().awaitLeader()).as("after a restart").isEqualTo("n1");
  }

  @Test
  void leaderThatLostItsMajoritySoonBecomesACandidate() {
    cluster = TestCluster.raftOnly(directory, 2, TestCluster.QUICK).start().awaitReady();
    String id = cluster.awaitLeader();
    RaftMember leader = member(id);

    cluster.stop(cluster.othersThan(id).get(0));

    Eventually.holds(
        "the leader to step down", () -> leader.role() == MemberRole.MEMBER_ROLE_FOLLOWER);
    // A candidacy without a reachable voter is too short to poll for, but restarts the role's
    // clock.
    AtomicLong inRole = new AtomicLong();
    Eventually.holds(
        "an election, sooner than Ratis's default of 10 s",
        Duration.ofSeconds(7),
        () -> {
          long millis = leader.division().getInfo().getRoleInfoProto().getRoleElapsedTimeMs();
          return inRole.getAndSet(millis) > millis;
        });
  }

  @Test
  void electionsResumeAfterAVoteCouldNotBeWritten() throws IOException {
    RaftMember member = startSingleNode();
    RaftServer.Division division = member.division();
    Path storage = division.getRaftStorage().getStorageDir().getCurrentDir().toPath();
    long term = member.term();

    // An empty directory in a file's place fails the write, and is deleted by the next cleanup.
    Files.createDirectory(storage.resolve("raft-meta.tmp"));
    TransferLeadershipRequest stepDown =
        new TransferLeadershipRequest(
            ClientId.randomId(),
            division.getId(),
            division.getGroup().getGroupId(),
            1,
            null,
            60_000);
    assertThat(division.getRaftServer().transferLeadership(stepDown).isSuccess()).isTrue();
    Eventually.holds("an election", () -> member.term() > term);
    assertThat(member.leader()).isEmpty();
    Eventually.holds(
        "the disk probe to be blocked", storage.resolve("raft-meta.probe").toFile()::mkdir);

    assertThat(cluster.append("a", 1).lastPosition()).isOne();
  }

  @Test
  void serverThatRatisClosedIsRestarted() {
    RaftMember closed = startSingleNode();

    // Ratis does this to a candidate that is outside its configuration.
    closed.division().close();

    Eventually.holds(
        "a new server", () -> cluster.node("n1").raft().filter(now -> now != closed).isPresent());
    assertThat(cluster.append("a", 1).lastPosition()).isOne();
  }

  @Test
  void closeTimesOutIfRatisHangs() {
    RaftMember member = startSingleNode();
    // Prevents a restart.
    cluster.node("n1").closeSoon();

    AutoCloseableLock lock = ((SegmentedRaftLog) member.division().getRaftLog()).writeLock();
    try (lock) {
      assertThat(member.closeWithin(Duration.ofMillis(300))).isFalse();
    }

    Eventually.holds("the server to close", member::isClosed);
  }

  @Test
  void closeStopsTheTimerOfALeaderThatSteppedDownMeanwhile() throws Exception {
    RaftMember member = startSingleNode();
    RaftServer.Division division = member.division();
    // Prevents a restart.
    cluster.node("n1").closeSoon();
    division.close();
    // What a step-down does after Ratis has looked for a timer to stop.
    Class<?> server = RatisInternals.impl("RaftServerImpl");
    Object role = RatisInternals.field(server, "role", Object.class).get(division);
    RatisInternals.method(role.getClass(), "transitionRole", void.class, RaftPeerRole.class)
        .invoke(role, RaftPeerRole.FOLLOWER);
    String timer = division.getMemberId() + "-FollowerState";
    synchronized (division) {
      RatisInternals.method(role.getClass(), "startFollowerState", void.class, server, Object.class)
          .invoke(role, division, "test");
      assertThat(Thread.getAllStackTraces().keySet()).extracting(Thread::getName).contains(timer);
    }

    assertThat(member.closeWithin(Duration.ofSeconds(60))).isTrue();

    Eventually.holds(
        "the timer to end",
        () ->
            Thread.getAllStackTraces().keySet().stream().noneMatch(t -> t.getName().equals(timer)));
  }

  private RaftMember startSingleNode() {
    cluster = TestCluster.raftOnly(directory, 1, TestCluster.QUICK).start().awaitReady();
    return member("n1");
  }

  private RaftMember member(String id) {
    return cluster.node(id).raft().orElseThrow();
  }
}
