package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.config.ClusterConfig;
import io.varve.node.disk.DiskDamage;
import io.varve.node.disk.DiskFailure;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.disk.StandAsideState;
import io.varve.node.membership.LeaderPlacement;
import io.varve.node.membership.LocalRaftServer;
import io.varve.node.membership.Members;
import io.varve.node.membership.Membership;
import io.varve.node.membership.PeerCalls;
import io.varve.node.membership.ReadIndexProvider;
import io.varve.node.membership.SharedSettings;
import io.varve.node.membership.Waits;
import io.varve.node.scheduling.Time;
import io.varve.proto.features.Capability;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Founding;
import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.ratis.Halt;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a node's cluster lifecycle on a background thread: founding (bootstrap), restart, and
 * rejoining after a lost disk.
 *
 * <p>A node with an empty directory never votes, except during founding. Each stage is persisted in
 * the {@link NodeIdentity} before the node acts on it, so the node may crash at any point.
 *
 * <table>
 *   <caption>Stages</caption>
 *   <tr><th>stage</th><th>action</th><th>next stage</th></tr>
 *   <tr><td>none (empty disk)</td><td>probes the members</td>
 *       <td>FOUNDING if all are empty and this node is the founder, or the founder calls;
 *       JOINING if a cluster exists and its leader has forgotten this node</td></tr>
 *   <tr><td>FOUNDING</td><td>notifies the others, if the founder; formats the Raft log</td>
 *       <td>VOTER</td></tr>
 *   <tr><td>VOTER</td><td>runs the Raft server and votes</td>
 *       <td>JOINING if the disk is lost or corrupt and the leader has forgotten this node</td></tr>
 *   <tr><td>JOINING</td><td>formats the Raft log</td><td>LISTENER</td></tr>
 *   <tr><td>LISTENER</td><td>runs the Raft server and catches up without voting</td>
 *       <td>VOTER once it has all entries acknowledged before it joined</td></tr>
 * </table>
 *
 * <p>In any stage, the node stands aside while its disk is unwritable, and waits while it is
 * removed from the cluster. If a leader lacks entries that this node knows to be committed, the
 * node leaves the group permanently and preserves its files.
 */
public final class Formation {

  private static final Logger LOG = LoggerFactory.getLogger(Formation.class);
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);
  private static final Duration STEP_DEADLINE = Duration.ofSeconds(15);
  private static final long RETRY_MILLIS = 200;
  private static final long WATCH_MILLIS = 20;

  /** The interval between disk probes while the node stands aside. */
  private static final long DISK_MILLIS = 1_000;

  /** The node halts if its Raft server stops unexpectedly more often than this. */
  private static final int ENDINGS_A_MINUTE = 5;

  /** How often a voter that has not caught up checks its peers' cluster ids. */
  private static final long FOREIGN_PEERS_MILLIS = 5_000;

  /** The formation's dependencies. */
  public record Parts(
      ClusterConfig config,
      Members members,
      PeerCalls peers,
      LocalNodeState own,
      ReadIndexProvider reads,
      SharedSettings settings,
      DiskDamage damage,
      StandAsideState abstention,
      Time time,
      Waits waits,
      Random random,
      Halt halt) {}

  private final ClusterConfig config;
  private final Members members;
  private final PeerCalls peers;
  private final LocalNodeState own;
  private final ReadIndexProvider reads;
  private final DiskDamage damage;
  private final StandAsideState abstention;
  private final Time time;
  private final Waits waits;
  private final Halt halt;
  private final FormationState progress;
  private final FoundingSteps founding;
  private final JoiningSteps joining;
  private final ForeignPeers foreignPeers;
  private final PeerRequests requests;
  private final Thread thread;

  private volatile @Nullable LocalRaftServer member;
  private volatile @Nullable Membership membership;
  private volatile boolean caughtUp;
  private volatile Optional<String> diverged = Optional.empty();
  private volatile boolean closed;

  /** Set before shutdown, so that no new Raft server starts. */
  private volatile boolean closingSoon;

  /** Whether the store must be reopened, since a write to it may have failed. */
  private boolean storeIsStale;

  private final Deque<Long> endings = new ArrayDeque<>();

  public Formation(Parts parts, Optional<NodeIdentity> identity) {
    this.config = parts.config();
    this.members = parts.members();
    this.peers = parts.peers();
    this.own = parts.own();
    this.reads = parts.reads();
    this.damage = parts.damage();
    this.abstention = parts.abstention();
    this.time = parts.time();
    this.waits = parts.waits();
    this.halt = parts.halt();
    this.progress = new FormationState(identity, own, waits);
    this.founding =
        new FoundingSteps(config, peers, own, parts.settings(), progress, parts.random());
    this.joining = new JoiningSteps(config, peers, progress, waits, () -> closed);
    this.foreignPeers = new ForeignPeers(peers, members);
    this.requests =
        new PeerRequests(
            config,
            members,
            own,
            parts.settings(),
            abstention::isLowOnSpace,
            founding,
            progress,
            reads,
            this);
    this.thread = new Thread(this::run, "varve-formation-" + config.nodeId());
    this.thread.setDaemon(true);
  }

  public void start() {
    damage.onDamage(waits::wake);
    thread.start();
  }

  public PeerRequests requests() {
    return requests;
  }

  /** The running Raft server, if there is one. */
  public Optional<LocalRaftServer> member() {
    return Optional.ofNullable(member);
  }

  /** The membership operations, which need a leader. Throws unless the Raft server is running. */
  public Membership membership() {
    Membership now = membership;
    if (now == null) {
      throw PeerRequests.starting();
    }
    return now;
  }

  /** Like {@link #membership()}, but also checks the caller's cluster id. */
  Membership membership(ByteString clusterId) {
    Membership now = membership();
    NodeIdentity identity = progress.identity().orElseThrow(PeerRequests::starting);
    if (!identity.clusterIdBytes().equals(clusterId)) {
      throw Status.FAILED_PRECONDITION
          .withDescription("this is cluster " + identity.clusterId())
          .asRuntimeException();
    }
    return now;
  }

  /** Whether this voter or permanent listener has applied a read index of the founded log. */
  public boolean caughtUp() {
    return caughtUp;
  }

  /** The disk failure for which this node stands aside, if any. */
  public Optional<String> aside() {
    return abstention.why();
  }

  /** Why this node has left its group to preserve committed entries, if it has. */
  Optional<String> diverged() {
    return diverged;
  }

  /** What a node that has not caught up is waiting for. */
  public String waitsFor() {
    if (diverged.isPresent()) {
      return diverged.get();
    }
    Optional<String> aside = aside();
    if (aside.isPresent()) {
      return "it stands aside until its disk can be written: " + aside.get();
    }
    Optional<NodeIdentity> now = progress.identity();
    String waiting = progress.reported();
    if (member == null && now.filter(known -> known.stage() != Stage.FOUNDING).isPresent()) {
      return "it is not participating in its cluster yet: "
          + (waiting.isEmpty() ? "it is opening its Raft log" : waiting);
    }
    if (now.isEmpty() || member == null) {
      return "it has not joined a cluster yet: "
          + (waiting.isEmpty()
              ? config.founds()
                  ? config.founder() + " founds one as soon as every member answers"
                  : "it joins one as soon as a member answers"
              : waiting);
    }
    if (now.get().stage() != Stage.VOTER) {
      return "it does not vote yet: it is catching up from its peers";
    }
    if (!own.founded()) {
      return "it has applied no entry yet: it is waiting for a leader";
    }
    return "it has not caught up yet: it is waiting for a read index from the leader";
  }

  /** The formation thread's loop; runs until the node is closed. */
  void run() {
    try {
      while (!closed && !(closingSoon && member == null)) {
        try {
          nextStep();
        } catch (UncheckedIOException | StoreDiskException e) {
          String why = "the disk failed: " + e.getMessage();
          LocalRaftServer running = member;
          if (running != null) {
            abstention.begin(why, e);
            leaveGroup(running);
            storeIsStale = true;
          }
          standAside(why, e);
        }
      }
    } catch (InterruptedException e) {
      if (!closed) {
        halt.halt("cluster formation was interrupted", e);
      }
    } catch (RuntimeException | Error e) {
      if (!closed) {
        halt.halt("cluster formation failed", e);
      }
    }
  }

  private void nextStep() throws InterruptedException {
    NodeIdentity now = progress.identity().orElse(null);
    if (now == null) {
      seekCluster();
      return;
    }
    switch (now.stage()) {
      case FOUNDING -> {
        if (!founding.takePart(now)) {
          waits.pause(RETRY_MILLIS);
        }
      }
      case VOTER, LISTENER -> resume(now);
      case JOINING -> {
        own.startOver(now);
        progress.become(now, now.at(Stage.LISTENER));
      }
    }
  }

  /** Waits until the disk is writable again. */
  private void standAside(String why, Throwable cause) throws InterruptedException {
    if (closed) {
      return;
    }
    abstention.begin(why, cause);
    do {
      waits.pause(DISK_MILLIS);
    } while (!closed && !abstention.mayEnd());
  }

  private Map<String, ProbeResponse> probe() {
    Map<String, ProbeResponse> answers = peers.probe(PROBE_DEADLINE);
    members.learn(answers.values());
    return answers;
  }

  // ---- without a Raft server ----

  private void seekCluster() throws InterruptedException {
    Map<String, ProbeResponse> answers = probe();
    Map<ByteString, String> clusters = new HashMap<>();
    answers.forEach((id, answer) -> {
      if (!answer.getClusterId().isEmpty()) {
        clusters.put(answer.getClusterId(), id);
      }
    });
    if (clusters.size() > 1) {
      progress.report(
          "the peers belong to different clusters, not joining any: " + clusters.values());
    } else if (clusters.size() == 1) {
      ByteString cluster = clusters.keySet().iterator().next();
      if (joining.beForgotten(NodeIdentity.uuid(cluster), answers)) {
        return;
      }
    } else if (founding.beginIfDue(answers)) {
      return;
    }
    waits.pause(RETRY_MILLIS);
  }

  private void resume(NodeIdentity now) throws InterruptedException {
    if (staysOutIfDiverged()) {
      return;
    }
    Collection<ProbeResponse> answers = foreignPeers.refuse(now);
    members.learn(answers);
    if (waitsWhileRemoved(now, answers)) {
      return;
    }
    if (storeIsStale) {
      own.reopenStore();
      storeIsStale = false;
    }
    Optional<String> lost;
    try {
      lost = own.lostDisk(now);
    } catch (IOException e) {
      standAside("the Raft log cannot be read or written: " + e.getMessage(), e);
      return;
    }
    if (lost.isPresent()) {
      abstention.end();
      progress.report(
          "this node's data is lost; it does not vote until it has caught up from its"
              + " peers: "
              + lost.get());
      if (!joining.beForgotten(now.clusterId(), probe())) {
        waits.pause(RETRY_MILLIS);
      }
      return;
    }
    if (closingSoon) {
      return;
    }
    LocalRaftServer started;
    try {
      started = own.start(now, waits::wake);
    } catch (IllegalStateException e) {
      if (own.repairLog(now)) {
        return;
      }
      if (!comesFromDisk(e) && abstention.mayEnd()) {
        throw e;
      }
      standAside(e.getMessage(), e);
      return;
    }
    abstention.end();
    reads.member(now.clusterIdBytes(), started);
    member = started;
    membership = new Membership(config.nodeId(), members, peers, started, reads, time, waits);
    if (now.stage() == Stage.VOTER || catchUp(started, now)) {
      watch(started, progress.identity().orElseThrow());
    } else {
      leave(started);
    }
  }

  /** Blocks a diverged node until shutdown: any recovery would destroy entries only it has. */
  private boolean staysOutIfDiverged() throws InterruptedException {
    Optional<String> how = own.diverged();
    if (how.isEmpty()) {
      return false;
    }
    diverged =
        how.map(text ->
            "it has stopped participating, to keep acknowledged events that the others"
                + " have lost: "
                + text
                + "; docs/runbook.md#acknowledged-events-are-missing");
    LOG.error("{}: {}", config.nodeId(), diverged.get());
    while (!closed) {
      waits.pause(DISK_MILLIS);
    }
    return true;
  }

  /**
   * Waits while this node is removed and outside the Raft configuration. Until it is outside, its
   * vote may be needed to commit the removal. A node that is added again starts empty, since its
   * Raft state and the group's view of it are stale.
   */
  private boolean waitsWhileRemoved(NodeIdentity now, Collection<ProbeResponse> answers)
      throws InterruptedException {
    if (!isRemoved() || !isOutsideGroup(now, answers)) {
      return false;
    }
    progress.report(
        config.nodeId()
            + " was removed from this cluster. Delete its data, or add it again: varve cluster"
            + " add "
            + config.nodeId());
    do {
      waits.pause(DISK_MILLIS);
    } while (!closed && isOutsideGroup(now, probe().values()) && isRemoved());
    if (!isRemoved()) {
      own.declareLost(now, "it was removed from the cluster and added again");
    }
    return true;
  }

  private boolean isRemoved() {
    return members
        .refresh()
        .belonging(config.nodeId())
        .filter(belonging -> belonging == Belonging.BELONGING_REMOVED)
        .isPresent();
  }

  private boolean isListener() {
    return members.refresh().listensOnly(config.nodeId());
  }

  /** Whether a leader reports a configuration without this node. */
  private boolean isOutsideGroup(NodeIdentity now, Collection<ProbeResponse> answers) {
    return answers.stream()
        .filter(answer -> answer.getClusterId().equals(now.clusterIdBytes()))
        .anyMatch(answer ->
            answer.getGroupCount() > 0 && !answer.getGroupList().contains(config.nodeId()));
  }

  private static boolean comesFromDisk(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof UncheckedIOException || cause instanceof StoreDiskException) {
        return true;
      }
    }
    return false;
  }

  // ---- with a running Raft server ----

  /** A listener's main loop; returns whether it was promoted. */
  private boolean catchUp(LocalRaftServer started, NodeIdentity now) throws InterruptedException {
    while (!closed && started.isWell() && !isRemovalComplete(started, now)) {
      if (joining.winVote(started, now)) {
        return true;
      }
      if (!caughtUp && own.founded() && isListener()) {
        // A permanent listener can serve once it has caught up.
        awaitReadIndex();
      }
      waits.pause(RETRY_MILLIS);
    }
    return false;
  }

  /** A voter's main loop. On the leader, also founds the log if necessary. */
  private void watch(LocalRaftServer started, NodeIdentity now) throws InterruptedException {
    long askedNanos = time.nanoTime();
    long triedNanos = askedNanos;
    while (!closed && started.isWell() && !isRemovalComplete(started, now)) {
      started.disk().noteSynced();
      if (started.leader().isEmpty()
          && time.nanoTime() - triedNanos > TimeUnit.MILLISECONDS.toNanos(DISK_MILLIS)) {
        // Ratis abandons elections permanently if it cannot persist this node's own vote.
        started.disk().onSuspicion(new IOException("no leader is elected"));
        if (isLeftBehind(started, now)) {
          leaveGroup(started);
          return;
        }
        triedNanos = time.nanoTime();
      }
      if (!own.founded() && started.leads() && now.founding().isPresent()) {
        foundLog(started, now.founding().get());
      }
      if (!caughtUp && own.founded()) {
        awaitReadIndex();
      }
      if (started.leads()) {
        started.keepSending();
        tidyGroup();
      }
      if (damage.found().isPresent() && caughtUp && leftForRepair(started, now)) {
        return;
      }
      // Peers that were down at start-up may turn out to belong to another cluster.
      if (!caughtUp
          && time.nanoTime() - askedNanos > TimeUnit.MILLISECONDS.toNanos(FOREIGN_PEERS_MILLIS)) {
        members.learn(foreignPeers.refuse(now));
        askedNanos = time.nanoTime();
      }
      waits.pause(caughtUp ? RETRY_MILLIS : WATCH_MILLIS);
    }
    leave(started);
  }

  /** Whether a leader of this term or a later one reports a configuration without this node. */
  private boolean isOutsideGroup(LocalRaftServer started, NodeIdentity now) {
    long term = started.term();
    return isOutsideGroup(
        now, probe().values().stream().filter(answer -> answer.getTerm() >= term).toList());
  }

  /**
   * Whether this voter is outside the leader's configuration; if so, declares its disk lost. It may
   * have been removed and added again while it was unreachable.
   */
  private boolean isLeftBehind(LocalRaftServer started, NodeIdentity now) {
    boolean outside = isOutsideGroup(started, now);
    if (outside) {
      own.declareLost(now, "this node was removed from the cluster and added again");
    }
    return outside;
  }

  /**
   * Whether this node is removed and outside the Raft configuration. Until then its vote may be
   * needed to commit the removal.
   */
  private boolean isRemovalComplete(LocalRaftServer started, NodeIdentity now) {
    return isRemoved() && isOutsideGroup(started, now);
  }

  private void foundLog(LocalRaftServer started, Founding settings) throws InterruptedException {
    int level = Math.max(Capability.FIRST_LEVEL, settings.getFormatLevel());
    Command command = Command.newBuilder().setFormat(level).setFounding(settings).build();
    try {
      waits.await(started.replicate(command.toByteString()), STEP_DEADLINE);
      LOG.info("the log is founded");
    } catch (ExecutionException | TimeoutException e) {
      LOG.info("the log is not bootstrapped yet: {}", e.toString());
    }
  }

  /** Completes removals that an earlier leader recorded but did not carry out. */
  private void tidyGroup() {
    try {
      membership().dropRemoved();
    } catch (StatusRuntimeException e) {
      LOG.debug("a removed member is still in the Raft configuration: {}", e.toString());
    }
  }

  private void awaitReadIndex() throws InterruptedException {
    try {
      waits.await(reads.barrier(), STEP_DEADLINE);
      own.deleteDamagedStore();
      caughtUp = true;
    } catch (ExecutionException | TimeoutException | CompletionException e) {
      LOG.debug("not caught up yet", e);
    }
  }

  /**
   * Handles a stopped Raft server or a failed disk. Ratis closes a server that finds itself outside
   * the configuration, as a listener can after missing a change; that server is restarted. After a
   * disk failure the server keeps answering peers from memory until it is closed here.
   */
  private void leave(LocalRaftServer ended) throws InterruptedException {
    if (closed) {
      return;
    }
    DiskFailure failure = ended.disk().failure();
    if (failure != null) {
      // Before the server is closed, which may take a while.
      abstention.begin(failure.text(), failure.cause());
    }
    leaveGroup(ended);
    if (staysOutIfDiverged()) {
      return;
    }
    if (ended.disk().unusable()) {
      if (othersCanSpareThisNode(probe())) {
        progress
            .identity()
            .ifPresent(now -> own.declareLost(now, damage.found().orElse("damaged")));
      } else {
        // The read error may be transient.
        storeIsStale = true;
        waits.pause(DISK_MILLIS);
      }
      return;
    }
    if (failure != null) {
      storeIsStale = true;
      standAside(failure.text(), failure.cause());
      return;
    }
    if (isRemoved()) {
      return;
    }
    NodeIdentity now = progress.identity().orElseThrow();
    if (now.stage() == Stage.VOTER && isLeftBehind(ended, now)) {
      return;
    }
    LOG.warn("the Raft server stopped unexpectedly; restarting it");
    if (endsTooOften()) {
      closed = true;
      halt.halt(
          "the Raft server keeps stopping unexpectedly",
          new IllegalStateException("see the earlier log messages"));
      return;
    }
    waits.pause(RETRY_MILLIS);
  }

  private void leaveGroup(LocalRaftServer ended) {
    caughtUp = false;
    member = null;
    membership = null;
    reads.noMember();
    boolean hasEnded = ended.closeWithin(STEP_DEADLINE.multipliedBy(2));
    own.entriesLost("the node left its Raft group");
    if (!hasEnded) {
      throw new IllegalStateException(
          "the Raft server did not stop; the process must be restarted");
    }
  }

  /**
   * Leaves the group for a refill if a majority remains without this node. Until then, only reads
   * of the corrupt data fail.
   */
  private boolean leftForRepair(LocalRaftServer started, NodeIdentity now) {
    Map<String, ProbeResponse> answers = probe();
    if (!othersCanSpareThisNode(answers)) {
      // An earlier attempt may have lost its leader after declaring the disk lost.
      own.withdrawLost(now);
      return false;
    }
    if (started.leads()) {
      LeaderPlacement.successor(answers.values().stream()).ifPresent(started::handOver);
      return false;
    }
    own.declareLost(now, damage.found().orElse("damaged"));
    if (!joining.beForgotten(now.clusterId(), answers)) {
      return false;
    }
    leaveGroup(started);
    return true;
  }

  /** Whether a majority of voters is available without this node; logs a warning if not. */
  private boolean othersCanSpareThisNode(Map<String, ProbeResponse> answers) {
    long voting = answers.values().stream().filter(Members::votes).count();
    if (voting <= members.voters() / 2) {
      progress.report(
          "damaged, but the other voters have no majority without this node: "
              + damage.found().orElse(""));
      return false;
    }
    return true;
  }

  private boolean endsTooOften() {
    long now = time.nanoTime();
    endings.add(now);
    while (now - endings.getFirst() > TimeUnit.MINUTES.toNanos(1)) {
      endings.removeFirst();
    }
    return endings.size() > ENDINGS_A_MINUTE;
  }

  // ---- shutdown ----

  /** Prepares for shutdown: a running Raft server continues, but no new one starts. */
  public void closeSoon() {
    closingSoon = true;
  }

  /**
   * Stops the thread and the Raft server.
   *
   * @param callsEnd cancels the calls that the thread may be blocked in
   */
  public void close(Runnable callsEnd) {
    closed = true;
    waits.wake();
    // Cancel the thread's calls instead of interrupting it: it may be writing.
    callsEnd.run();
    own.entriesLost("the node is closed");
    boolean interrupted = false;
    try {
      thread.join(TimeUnit.SECONDS.toMillis(30));
    } catch (InterruptedException e) {
      interrupted = true;
    }
    LocalRaftServer running = member;
    if (running != null && !running.closeWithin(Duration.ofMinutes(1))) {
      LOG.error("the Raft server did not stop within a minute");
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
