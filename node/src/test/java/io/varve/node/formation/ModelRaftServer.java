package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.varve.node.disk.DiskFailure;
import io.varve.node.formation.ModelDisk.Configuration;
import io.varve.node.formation.ModelDisk.Entry;
import io.varve.node.formation.ModelDisk.RaftLog;
import io.varve.node.formation.ModelDisk.Snapshot;
import io.varve.node.membership.LocalRaftServer;
import io.varve.node.membership.Members;
import io.varve.node.membership.RaftMembership;
import io.varve.proto.peer.v1.LeaderLoss;
import io.varve.proto.v1.MemberLink;
import io.varve.proto.v1.MemberRole;
import io.varve.statemachine.AppendOutcome;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A model of a Ratis server without messages: an RPC runs instantly or not at all, and its response
 * may be lost. Terms, votes, logs and configurations follow Raft, and are persisted.
 */
final class ModelRaftServer implements LocalRaftServer, LocalRaftServer.Disk {

  private static final long TICK_NANOS = TimeUnit.MILLISECONDS.toNanos(60);
  private static final int ELECTION_MILLIS = 500;
  private static final long ELECTION_NANOS = TimeUnit.MILLISECONDS.toNanos(ELECTION_MILLIS);
  private static final int SNAPSHOT_ENTRIES = 30;

  private final String id;
  private final ModelGroup group;
  private final ModelDisk disk;
  private final RaftLog log;
  private final Configuration initial;
  private final Runnable onDiskFailure;
  private final Map<Long, CompletableFuture<List<AppendOutcome>>> pending = new HashMap<>();

  private MemberRole role;
  private @Nullable String leader;
  private @Nullable ModelLeader leading;
  private boolean alive = true;
  private boolean unusable;
  private @Nullable DiskFailure failure;
  private long commit;
  private ModelState applied;
  private long lastContactNanos;
  private long timeoutNanos;

  /**
   * Starts the server.
   *
   * @param initial the configuration to use if the log has none
   */
  ModelRaftServer(
      String id, ModelGroup group, ModelDisk disk, Configuration initial, Runnable onDiskFailure) {
    this.id = id;
    this.group = group;
    this.disk = disk;
    this.log = Objects.requireNonNull(disk.raft);
    this.initial = initial;
    this.onDiskFailure = onDiskFailure;
    Snapshot snapshot = log.snapshot;
    this.applied = snapshot == null ? ModelState.EMPTY : snapshot.state();
    this.commit = log.snapshotIndex();
    if (disk.store.index() < applied.index()) {
      disk.store = applied;
    }
    // Entries that survived the restart are durable.
    log.synced = log.last();
    this.role = startRole();
    waitForLeader();
    group.started(this);
    tick();
  }

  private MemberRole startRole() {
    Configuration now = conf();
    if (now.voters().contains(id) && (now.isStable() || now.oldVoters().contains(id))) {
      return MemberRole.MEMBER_ROLE_FOLLOWER;
    }
    // A node in neither list waits until a leader contacts it.
    return now.listeners().contains(id)
        ? MemberRole.MEMBER_ROLE_LISTENER
        : MemberRole.MEMBER_ROLE_WAITING;
  }

  // ---- state ----

  String id() {
    return id;
  }

  UUID group() {
    return log.group;
  }

  RaftLog log() {
    return log;
  }

  boolean isAlive() {
    return alive;
  }

  Configuration conf() {
    return log.configuration(Long.MAX_VALUE).map(Entry::configuration).orElse(initial);
  }

  private long confIndex() {
    return log.configuration(Long.MAX_VALUE).map(Entry::index).orElse(-1L);
  }

  long commit() {
    return commit;
  }

  @Override
  public String toString() {
    return id + " is " + role + " at index " + log.last() + " of " + conf();
  }

  // ---- time ----

  private void waitForLeader() {
    lastContactNanos = group.time.nanoTime();
    timeoutNanos = group.millis(ELECTION_MILLIS, ELECTION_MILLIS);
  }

  private void tick() {
    if (!alive) {
      return;
    }
    long silence = group.time.nanoTime() - lastContactNanos;
    if (leading != null) {
      leading.tick();
    } else if (silence > timeoutNanos
        && (role == MemberRole.MEMBER_ROLE_FOLLOWER || role == MemberRole.MEMBER_ROLE_CANDIDATE)) {
      campaign(false);
    } else if (silence > 2 * ELECTION_NANOS) {
      leader = null;
    }
    if (applied.index() - log.snapshotIndex() > SNAPSHOT_ENTRIES) {
      requestSnapshot();
    }
    group.time.in(TICK_NANOS, this::tick);
  }

  // ---- elections ----

  /** Starts an election. A leadership transfer ({@code asked}) skips the pre-vote. */
  void campaign(boolean asked) {
    leader = null;
    waitForLeader();
    if (!conf().voters().contains(id)) {
      group.judge.notes(id + " is outside the group and ends");
      end();
      return;
    }
    role = MemberRole.MEMBER_ROLE_CANDIDATE;
    if (!asked && !wins(log.term, true)) {
      return;
    }
    if (!alive || !write("a vote")) {
      return;
    }
    log.term++;
    vote(id);
    if (wins(log.term, false)) {
      role = MemberRole.MEMBER_ROLE_LEADER;
      leader = id;
      group.judge.leads(this);
      leading = new ModelLeader(this, group);
    }
  }

  private boolean wins(long term, boolean preVote) {
    List<String> agreed = new ArrayList<>(List.of(id));
    Configuration now = conf();
    List<String> voters = new ArrayList<>(now.voters());
    now.oldVoters().stream().filter(voter -> !voters.contains(voter)).forEach(voters::add);
    for (String voter : voters) {
      Optional<ModelRaftServer> other = group.reach(this, voter);
      if (voter.equals(id) || other.isEmpty()) {
        continue;
      }
      boolean granted = other.get().grants(this, term, preVote);
      if (group.losesAnswer()) {
        continue;
      }
      if (granted) {
        agreed.add(voter);
      } else if (other.get().hasRemoved(this)) {
        group.judge.notes(id + " is told that it was removed, and ends");
        end();
        return false;
      } else if (other.get().log.term > term) {
        follow(other.get().log.term, null);
        return false;
      }
    }
    return now.isMajority(agreed) || now.isFirstOfTwo(id);
  }

  /** Whether this node grants a vote or pre-vote. */
  private boolean grants(ModelRaftServer candidate, long term, boolean preVote) {
    if (!votes() || !conf().voters().contains(candidate.id)) {
      return false;
    }
    boolean isNewTerm = !preVote && term > log.term;
    if (!preVote
        && (term < log.term
            || (term == log.term && log.votedFor != null && !log.votedFor.equals(candidate.id)))) {
      return false;
    }
    if (!isNewTerm && hasOtherLeader(candidate.id)) {
      return false;
    }
    if (!preVote && !write("a vote")) {
      return false;
    }
    if (isNewTerm) {
      follow(term, null);
    }
    long theirs = candidate.log.lastTerm();
    boolean isBehind =
        theirs < log.lastTerm()
            || (theirs == log.lastTerm() && candidate.log.last() < log.last())
            || !conf().voters().contains(id);
    if (isBehind || preVote) {
      return !isBehind;
    }
    vote(candidate.id);
    waitForLeader();
    return true;
  }

  private void vote(String candidate) {
    log.votedFor = candidate;
    group.judge.votes(id, log, candidate);
  }

  private boolean hasOtherLeader(String candidate) {
    return leading != null
        ? leading.hasQuorum()
        : leader != null
            && !leader.equals(candidate)
            && group.time.nanoTime() - lastContactNanos < ELECTION_NANOS;
  }

  /** Whether this node leads a group that the other is not in any more. */
  private boolean hasRemoved(ModelRaftServer other) {
    return leading != null
        && conf().isStable()
        && confIndex() <= commit
        && !conf().voters().contains(other.id)
        && other.log.last() < confIndex()
        && !leading.isAdding(other.id);
  }

  /** Follows in a term that another node started. */
  void follow(long term, @Nullable String newLeader) {
    if (term > log.term) {
      log.term = term;
      log.votedFor = null;
    }
    if (leading != null) {
      ModelLeader ended = leading;
      leading = null;
      ended.end();
      failPending("the leader has changed");
    }
    if (votes() || isVoter()) {
      role = MemberRole.MEMBER_ROLE_FOLLOWER;
    } else if (conf().listeners().contains(id)) {
      role = MemberRole.MEMBER_ROLE_LISTENER;
    }
    leader = newLeader;
  }

  private boolean isVoter() {
    return conf().isStable() && conf().voters().contains(id);
  }

  /** Whether it takes part in elections. */
  boolean votes() {
    return role != MemberRole.MEMBER_ROLE_LISTENER && role != MemberRole.MEMBER_ROLE_WAITING;
  }

  // ---- the log ----

  /** A follower's response: the next index it needs, and its last durable index. */
  record Answer(long term, long next, long synced) {}

  /** Handles AppendEntries. Returns empty if the follower cannot respond. */
  Optional<Answer> appendEntries(
      ModelRaftServer from, long previous, long previousTerm, List<Entry> entries, long committed) {
    if (from.log.term < log.term) {
      return Optional.of(new Answer(log.term, 0, -1));
    }
    follow(from.log.term, from.id);
    waitForLeader();
    if (previous > log.last()
        || (previous > log.snapshotIndex() && log.termAt(previous) != previousTerm)) {
      return Optional.of(new Answer(log.term, Math.min(log.last() + 1, previous), -1));
    }
    for (Entry entry : entries) {
      if (entry.index() <= log.snapshotIndex()
          || (entry.index() <= log.last() && log.termAt(entry.index()) == entry.term())) {
        continue;
      }
      if (!write("the Raft log")) {
        return Optional.empty();
      }
      if (entry.index() <= log.last()) {
        disk.syncedMark = Math.min(disk.syncedMark, entry.index() - 1);
        log.cutAfter(entry.index() - 1);
      }
      log.add(entry);
    }
    if (role == MemberRole.MEMBER_ROLE_LISTENER && isVoter()) {
      role = MemberRole.MEMBER_ROLE_FOLLOWER;
    }
    long matched = previous + entries.size();
    // The sync may not finish until the next request.
    if (!group.losesAnswer()) {
      log.synced = log.last();
    }
    commit = Math.max(commit, Math.min(committed, Math.min(matched, log.synced)));
    applyCommitted();
    return Optional.of(new Answer(log.term, matched + 1, Math.min(matched, log.synced)));
  }

  /** Installs the leader's snapshot. */
  Optional<Answer> install(ModelRaftServer from, Snapshot snapshot) {
    if (from.log.term < log.term) {
      return Optional.of(new Answer(log.term, 0, -1));
    }
    follow(from.log.term, from.id);
    waitForLeader();
    if (snapshot.index() > applied.index()) {
      if (!write("a snapshot")) {
        return Optional.empty();
      }
      log.adopt(snapshot);
      applied = snapshot.state();
      commit = Math.max(commit, snapshot.index());
      if (disk.store.index() < applied.index()) {
        disk.store = applied;
      }
    }
    return Optional.of(new Answer(log.term, snapshot.index() + 1, snapshot.index()));
  }

  /** Appends on the leader. */
  Entry append(@Nullable Configuration configuration, ByteString command) {
    Entry entry = new Entry(log.last() + 1, log.term, configuration, command);
    log.add(entry);
    log.synced = log.last();
    return entry;
  }

  /** Commits and applies entries up to an index. */
  void commitTo(long index) {
    for (long next = commit + 1; next <= index; next++) {
      group.judge.commits(this, log.entry(next));
    }
    commit = Math.max(commit, index);
    applyCommitted();
  }

  private void applyCommitted() {
    while (applied.index() < commit && !unusable) {
      Entry entry = log.entry(applied.index() + 1);
      ModelState.Step step = applied.apply(entry.index(), entry.command());
      applied = step.next();
      if (disk.store.index() < applied.index()) {
        disk.store = applied;
      }
      CompletableFuture<List<AppendOutcome>> caller = pending.remove(entry.index());
      if (caller != null) {
        group.time.in(0, () -> caller.complete(step.outcomes()));
      }
    }
  }

  private void failPending(String why) {
    List<CompletableFuture<List<AppendOutcome>>> callers = List.copyOf(pending.values());
    pending.clear();
    callers.forEach(caller -> caller.completeExceptionally(new IllegalStateException(why)));
  }

  // ---- the disk ----

  private boolean write(String what) {
    if (disk.fails) {
      fail(what, new IOException("no sectors"));
    }
    return !disk.fails;
  }

  private void fail(String what, Throwable cause) {
    if (failure == null) {
      failure = new DiskFailure(what, cause);
    }
    group.time.in(0, onDiskFailure);
  }

  /** Simulates store corruption. */
  void damageStore() {
    unusable = true;
    group.time.in(0, onDiskFailure);
  }

  @Override
  public void noteSynced() {
    disk.syncedMark = log.synced;
  }

  @Override
  public void onSuspicion(Throwable cause) {
    if (disk.fails) {
      fail("the disk", cause);
    }
  }

  @Override
  public @Nullable DiskFailure failure() {
    return failure;
  }

  @Override
  public boolean unusable() {
    return unusable;
  }

  // ---- LocalRaftServer ----

  @Override
  public Disk disk() {
    return this;
  }

  @Override
  public boolean isWell() {
    return alive && failure == null && !unusable;
  }

  @Override
  public boolean leads() {
    return leading != null && leading.isReady();
  }

  @Override
  public MemberRole role() {
    return role == MemberRole.MEMBER_ROLE_WAITING ? MemberRole.MEMBER_ROLE_FOLLOWER : role;
  }

  @Override
  public long term() {
    return log.term;
  }

  @Override
  public Optional<String> leader() {
    return Optional.ofNullable(leader);
  }

  @Override
  public long appliedIndex() {
    return applied.index();
  }

  @Override
  public long snapshotIndex() {
    return log.snapshotIndex();
  }

  @Override
  public void requestSnapshot() {
    Optional<Entry> configuration = log.configuration(applied.index());
    if (applied.index() > log.snapshotIndex() && configuration.isPresent() && write("a snapshot")) {
      log.adopt(
          new Snapshot(applied.index(), log.termAt(applied.index()), configuration.get(), applied));
    }
  }

  @Override
  public CompletableFuture<List<AppendOutcome>> replicate(ByteString command) {
    CompletableFuture<List<AppendOutcome>> answer = new CompletableFuture<>();
    if (leading == null || !write("the Raft log")) {
      answer.completeExceptionally(new IllegalStateException(id + " does not lead"));
    } else {
      pending.put(append(null, command).index(), answer);
      leading.scheduleReplication();
    }
    return answer;
  }

  @Override
  public CompletableFuture<Long> readIndex() {
    return leads()
        ? leading.readIndex()
        : CompletableFuture.failedFuture(new IllegalStateException(id + " does not lead"));
  }

  @Override
  public void handOver(String to) {
    if (leading != null) {
      leading.handOver(to);
    }
  }

  @Override
  public boolean isReconfiguring() {
    return (leading != null && leading.isStaging()) || settledConfiguration().isEmpty();
  }

  @Override
  public void keepSending() {
    if (leading != null && group.bug != FormationBug.A_STOPPED_SENDER_STAYS_STOPPED) {
      leading.keepSending();
    }
  }

  @Override
  public Map<String, MemberLink> links(Collection<String> members) {
    return Map.of();
  }

  @Override
  public Optional<LeaderLoss> leaderLoss() {
    return Optional.empty();
  }

  @Override
  public Instant now() {
    return Instant.EPOCH;
  }

  @Override
  public RaftMembership configuration() {
    Configuration now = conf();
    return new RaftMembership(confIndex(), now.voters(), now.listeners());
  }

  @Override
  public Optional<RaftMembership> settledConfiguration() {
    return conf().isStable() && confIndex() <= commit
        ? Optional.of(configuration())
        : Optional.empty();
  }

  @Override
  public CompletableFuture<Void> change(RaftMembership from, RaftMembership to, Members members) {
    if (leading == null || !conf().isStable() || !isSame(from)) {
      return CompletableFuture.failedFuture(
          new IllegalStateException("the configuration is " + conf()));
    }
    if (to.voters().stream().anyMatch(voter -> members.member(voter).isEmpty())) {
      throw new IllegalArgumentException("not all are members: " + to);
    }
    to.voters().stream()
        .filter(voter -> !conf().voters().contains(voter))
        .forEach(group.judge::promotes);
    return leading.change(new Configuration(to.voters(), to.listeners(), List.of()));
  }

  private boolean isSame(RaftMembership expected) {
    Configuration now = conf();
    return Set.copyOf(now.voters()).equals(Set.copyOf(expected.voters()))
        && Set.copyOf(now.listeners()).equals(Set.copyOf(expected.listeners()));
  }

  /** Stops the server, and fails its pending requests. */
  void end() {
    alive = false;
    if (leading != null) {
      leading.end();
      leading = null;
    }
    group.ended(this);
    failPending("the Raft server has ended");
  }

  @Override
  public boolean closeWithin(Duration timeout) {
    end();
    return true;
  }
}
