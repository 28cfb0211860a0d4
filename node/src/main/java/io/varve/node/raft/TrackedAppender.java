package io.varve.node.raft;

import io.varve.node.config.RaftTuning;
import io.varve.statemachine.ratis.RatisSnapshots;
import io.varve.statemachine.ratis.VarveStateMachine;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.grpc.server.GrpcLogAppender;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.raftlog.RaftLogIOException;
import org.apache.ratis.statemachine.SnapshotInfo;
import org.apache.ratis.util.AwaitForSignal;
import org.apache.ratis.util.LifeCycle;
import org.apache.ratis.util.Timestamp;
import org.jspecify.annotations.Nullable;

/**
 * Ratis's sender to one follower, with some of its habits changed.
 *
 * <p>A follower that has everything learns a new commit index at once. Ratis wakes the sender for
 * it, but the sender then finds no entries and sends nothing until the next heartbeat. Only while
 * entries follow each other closely is it left to the next one, for as long as {@link CommitHold}
 * says: a message of its own costs nearly as much as an entry.
 *
 * <p>The sender is woken only if it has something to send. Ratis wakes it for every answer.
 *
 * <p>What is asked of the sender while it is busy is done when it is free. Ratis's forgets a
 * heartbeat that is wanted after a message was composed and before it is sent, and a signal that
 * comes before it waits for one; either was then left to the next heartbeat, half a second later.
 *
 * <p>Entries whose answers were lost with a connection are sent again. Ratis's sender takes them
 * for received; if the follower does have them, it has nothing to complain about, its heartbeats
 * confirm no entry, and what waits for these entries would wait until the next one.
 *
 * <p>A snapshot is sent only to a follower that has answered just now. When the first connection
 * fails (and after a node was down, it does: gRPC is still backing off) Ratis's sender fills its
 * window, and waits for answers to come until the whole request times out; that is why an
 * installation of a few megabytes could take half a minute. See {@link PacedRequests} for what
 * happens when the follower goes away in the middle.
 *
 * <p>What is damaged on the disk is sent to nobody, neither a snapshot nor the Raft log, and is not
 * tried again and again: the follower hears heartbeats until the node is repaired.
 *
 * <p>A sender without a stream and without anything to send rests. Ratis's looks again at once, and
 * keeps a processor busy until the next heartbeat is due.
 */
final class TrackedAppender extends GrpcLogAppender {

  /**
   * How long an installation waits for the answer to one piece: for the follower's disk, mostly.
   */
  private static final Duration INSTALL_PATIENCE = Duration.ofSeconds(10);

  private static final long NONE = -1;

  private static final long REPLACEMENT_MILLIS = 500;

  /** How long entries may be unconfirmed without a question about them being under way. */
  private static final long SEND_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long the sender waits after it found nothing to send; it is woken earlier if there is. */
  private static final long IDLE_MILLIS = 5;

  private final LogAppenders appenders;
  private final MemberDisk disk;
  private final RatisSnapshots snapshots;
  private final AwaitForSignal wakeUp;
  private final long term;
  private final PieceBuffers pieceBuffers;
  private final long refillBytesPerSecond;

  /** What Ratis takes for the time of the last answer as long as there has been none. */
  private final Timestamp neverAnswered;

  private volatile @Nullable Timestamp stoppedAt;

  /** The snapshot that is being sent, if one is. */
  private volatile @Nullable Refill refill;

  /** An answer is waited for to a message with this call id, or a later one. */
  private final AtomicLong awaitedCallId = new AtomicLong();

  /** Of the message that is under way; the sender's own. */
  private long composedCallId;

  /** How far the follower was told that it may apply. If that is lost, heartbeats repeat it. */
  private volatile long toldCommitIndex = NONE;

  private volatile long heldUntilNanos = System.nanoTime();
  private volatile long entriesAnsweredNanos = System.nanoTime();

  /** The oldest entry that was sent since the follower had last confirmed everything. */
  private long unconfirmedIndex = NONE;

  /** Since when no answer is on its way although entries are not confirmed. */
  private long unansweredNanos;

  private volatile boolean idle;

  /** Whether entries that the follower needs cannot be read any more. */
  private boolean logDamaged;

  TrackedAppender(
      RaftServer.Division server,
      LeaderState state,
      FollowerInfo follower,
      LogAppenders appenders,
      MemberDisk disk,
      RaftTuning tuning) {
    super(
        server,
        new ObservedLeaderState(
            state, (sender, reply) -> ((TrackedAppender) sender).answered(reply)),
        follower);
    this.appenders = appenders;
    this.disk = disk;
    this.snapshots = ((VarveStateMachine) server.getStateMachine()).snapshots();
    this.wakeUp = new LastingSignal(toString());
    this.term = server.getInfo().getCurrentTerm();
    this.pieceBuffers = new PieceBuffers(Refill.pieceBytes(tuning));
    this.refillBytesPerSecond = tuning.refillBytesPerSecond();
    this.neverAnswered = follower.getLastRpcResponseTime();
    if (markIfMember()) {
      // It replaces one that has ended. Ratis would begin with the whole snapshot.
      follower.setNextIndex(server.getRaftLog().getNextIndex());
    }
    appenders.add(this);
  }

  /** Whether it was stopped so long ago that Ratis would have made another, if it were to. */
  boolean isAbandoned() {
    Timestamp stopped = stoppedAt;
    return stopped != null && stopped.elapsedTimeMs() > REPLACEMENT_MILLIS;
  }

  /** The term of the leader that it sends for. */
  long term() {
    return term;
  }

  /** When the follower last answered this sender; empty = it has not. */
  Optional<Timestamp> lastAnswer() {
    return Optional.of(getFollower().getLastRpcResponseTime())
        .filter(time -> !time.equals(neverAnswered));
  }

  /** The snapshot that is being sent, if one is. */
  Optional<Refill> refill() {
    return Optional.ofNullable(refill);
  }

  /**
   * Tells Ratis that a follower which is in the group has caught up. Ratis notes that only of those
   * that come as voters. It waits for all others at each later addition, and stops their senders if
   * that fails.
   *
   * @return whether Ratis did not know
   */
  boolean markIfMember() {
    FollowerInfo follower = getFollower();
    RaftPeer member =
        getServer()
            .getRaftConf()
            .getPeer(follower.getId(), RaftPeerRole.FOLLOWER, RaftPeerRole.LISTENER);
    if (member == null || !getLeaderState().isFollowerBootstrapping(follower)) {
      return false;
    }
    RatisInternals.markCaughtUp(follower);
    return true;
  }

  @Override
  public AwaitForSignal getEventAwaitForSignal() {
    return wakeUp;
  }

  private void answered(AppendEntriesReplyProto reply) {
    if (!reply.getIsHearbeat()) {
      entriesAnsweredNanos = System.nanoTime();
    }
    appenders.onReply(this, reply);
  }

  @Override
  public void notifyLogAppender() {
    if (!isRunning() || shouldSendAppendEntries() || owesCommitIndex()) {
      wakeUp.signal();
    }
  }

  /** Sends the follower something with this call id or a later one, as soon as may be. */
  void sendFrom(long callId) {
    awaitedCallId.accumulateAndGet(callId, (a, b) -> b - a > 0 ? b : a);
    triggerHeartbeat();
  }

  /** Called by the sender's own thread, when it sends what was composed. */
  @Override
  protected void resetHeartbeatTrigger() {
    super.resetHeartbeatTrigger();
    if (awaitedCallId.get() - composedCallId > 0) {
      triggerHeartbeat();
    }
  }

  @Override
  public CompletableFuture<LifeCycle.State> stopAsync() {
    stoppedAt = Timestamp.currentTime();
    appenders.remove(this);
    return super.stopAsync();
  }

  @Override
  public @Nullable SnapshotInfo shouldInstallSnapshot() {
    SnapshotInfo snapshot = super.shouldInstallSnapshot();
    return snapshot != null && mayInstall(snapshot) ? snapshot : null;
  }

  @Override
  public @Nullable AppendEntriesRequestProto newAppendEntriesRequest(long callId, boolean heartbeat)
      throws RaftLogIOException {
    composedCallId = callId;
    refill = null;
    AppendEntriesRequestProto request = request(callId, heartbeat);
    idle = request == null;
    if (request != null) {
      noteCommitIndex(request);
    }
    return request;
  }

  private void noteCommitIndex(AppendEntriesRequestProto request) {
    int entries = request.getEntriesCount();
    if (entries > 0) {
      long now = System.nanoTime();
      long gap = hasPendingDataRequests() ? 0 : now - entriesAnsweredNanos;
      heldUntilNanos = now + appenders.commitHold().nanosAfter(gap);
    }
    // A heartbeat beside entries names no place in the log, and commits nothing.
    if (entries > 0 || request.hasPreviousLog()) {
      toldCommitIndex =
          Math.min(request.getLeaderCommit(), request.getPreviousLog().getIndex() + entries);
    }
  }

  private @Nullable AppendEntriesRequestProto request(long callId, boolean heartbeat)
      throws RaftLogIOException {
    if (!heartbeat && (logDamaged || awaitsInstallation())) {
      return isKnocking() ? null : super.newAppendEntriesRequest(callId, true);
    }
    AppendEntriesRequestProto request;
    try {
      sendAgainWhatWasLost();
      request = super.newAppendEntriesRequest(callId, heartbeat);
      noteSent(request);
    } catch (RaftLogIOException e) {
      logDamaged = disk.isLogDamaged(getFollower().getNextIndex());
      if (!logDamaged) {
        throw e;
      }
      return super.newAppendEntriesRequest(callId, true);
    }
    if (request == null && owesCommitIndex()) {
      return super.newAppendEntriesRequest(callId, true);
    }
    return request;
  }

  private void sendAgainWhatWasLost() {
    FollowerInfo follower = getFollower();
    // What it has committed it has, though it may have learnt of that from a heartbeat.
    long confirmed = Math.max(follower.getMatchIndex(), follower.getCommitIndex());
    if (confirmed >= follower.getNextIndex() - 1) {
      unconfirmedIndex = NONE;
    }
    long now = System.nanoTime();
    if (unconfirmedIndex == NONE || hasPendingDataRequests()) {
      unansweredNanos = now;
    } else if (now - unansweredNanos > SEND_AGAIN_NANOS) {
      unansweredNanos = now;
      follower.setNextIndex(Math.max(confirmed + 1, unconfirmedIndex));
    }
  }

  private void noteSent(@Nullable AppendEntriesRequestProto request) {
    if (request != null && request.getEntriesCount() > 0) {
      long first = request.getEntries(0).getIndex();
      unconfirmedIndex = unconfirmedIndex == NONE ? first : Math.min(first, unconfirmedIndex);
    }
  }

  private boolean mayInstall(SnapshotInfo snapshot) {
    return isInContact() && snapshots.isSound(snapshot);
  }

  /** Whether the follower needs a snapshot that cannot be sent just now. */
  private boolean awaitsInstallation() {
    SnapshotInfo snapshot = super.shouldInstallSnapshot();
    return snapshot != null && !mayInstall(snapshot);
  }

  @Override
  public Iterable<InstallSnapshotRequestProto> newInstallSnapshotRequests(
      String requestId, SnapshotInfo snapshot) {
    Iterable<InstallSnapshotRequestProto> requests =
        super.newInstallSnapshotRequests(requestId, snapshot);
    FollowerInfo follower = getFollower();
    // Each error is reported once: those from before are not this installation's.
    var unused = follower.getErrorState().getErrorCountToDelay();
    return () -> {
      Refill begun =
          new Refill(
              snapshots.checked(snapshot, requests.iterator()), pieceBuffers, refillBytesPerSecond);
      refill = begun;
      return new PacedRequests<>(
          begun,
          follower::getLastRpcResponseTime,
          () -> !isRunning() || follower.getErrorState().getErrorCountToDelay() > 0,
          INSTALL_PATIENCE);
    };
  }

  /** Called by the sender's own thread, before it waits for something to do. */
  @Override
  public long getWaitTimeMs() {
    long millis = Math.max(super.getWaitTimeMs(), idle ? IDLE_MILLIS : 0);
    long held = heldUntilNanos - System.nanoTime();
    // Nobody wakes it when the hold ends.
    return held > 0 || owesCommitIndex()
        ? Math.min(millis, 1 + TimeUnit.NANOSECONDS.toMillis(Math.max(0, held)))
        : millis;
  }

  /** Whether the follower has answered within the time after which it would miss its leader. */
  private boolean isInContact() {
    return getFollower().getLastRpcResponseTime().elapsedTimeMs()
        < getServer().properties().minRpcTimeoutMs();
  }

  /** Whether a follower that can only be sent heartbeats was sent one just now. */
  private boolean isKnocking() {
    return getFollower().getLastHeartbeatSendTime().elapsedTimeMs()
        < getServer().properties().minRpcTimeoutMs() / 8;
  }

  /** Whether there is nothing to tell the follower but how far it may apply. */
  boolean owesCommitIndex() {
    return heldUntilNanos - System.nanoTime() <= 0
        && Math.max(toldCommitIndex, getFollower().getCommitIndex())
            < getRaftLog().getLastCommittedIndex()
        && !hasAppendEntries()
        && !hasPendingDataRequests();
  }
}
