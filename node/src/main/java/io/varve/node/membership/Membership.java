package io.varve.node.membership;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.config.MemberConfig;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.ErrorException;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.RosterEntry;
import io.varve.statemachine.AppendOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Performs membership changes on the leader. Steps block, run one at a time, and can be retried on
 * any leader.
 *
 * <p>The log ({@link RosterRecords}) defines the membership; the Raft configuration follows it, one
 * node at a time. Failures are {@link StatusRuntimeException}s: {@code FAILED_PRECONDITION} if
 * permanent, {@code UNAVAILABLE} if transient.
 */
public final class Membership implements MembershipChanges {

  private static final Logger LOG = LoggerFactory.getLogger(Membership.class);

  /** A step that times out continues in the background; the requesting node retries. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);
  private static final long POLL_MILLIS = 20;

  /** Describes a step that has not failed, but waits for its own or an earlier change. */
  public static final String IN_PROGRESS = "a membership change is still in progress";

  private record Change(RaftMembership from, RaftMembership to, CompletableFuture<Void> done) {
    boolean hasFailed(RaftMembership sameFrom, RaftMembership sameTo) {
      return from.equals(sameFrom) && to.equals(sameTo) && done.isCompletedExceptionally();
    }
  }

  private final String nodeId;
  private final Members members;
  private final PeerCalls peers;
  private final LocalRaftServer raft;
  private final ReadIndexProvider reads;
  private final Time time;
  private final Waits waits;

  /** The last change that has timed out, so that a retry learns if it has failed since. */
  private @Nullable Change overdue;

  public Membership(
      String nodeId,
      Members members,
      PeerCalls peers,
      LocalRaftServer raft,
      ReadIndexProvider reads,
      Time time,
      Waits waits) {
    this.nodeId = nodeId;
    this.members = members;
    this.peers = peers;
    this.raft = raft;
    this.reads = reads;
    this.time = time;
    this.waits = waits;
  }

  // ---- joining or rejoining with an empty disk ----

  /**
   * Removes a node with an empty disk from the Raft configuration. Otherwise the leader would
   * remember the node's earlier acknowledgements and never resend those entries. An unknown node
   * becomes a member.
   *
   * <p>A majority of the members must remain voters, or later writes would survive fewer disk
   * losses than promised.
   */
  public synchronized void forget(MemberConfig asking) {
    requireLeader();
    letIn(asking);
    String id = asking.id();
    RaftMembership now = raft.configuration();
    if (now.has(id)) {
      RaftMembership without = now.without(id);
      int left = without.voters().size();
      if (now.voters().contains(id) && left <= members.voters() / 2) {
        throw refused("only " + left + " of " + members.voters() + " voters would remain");
      }
      LOG.warn(
          "{} has lost its data: it is neither a voter nor a listener until it has caught up", id);
      change(now, without);
    }
  }

  private void letIn(MemberConfig asking) {
    Optional<Belonging> belonging = members.refresh().belonging(asking.id());
    if (belonging.isEmpty()) {
      note(List.of(Members.entry(complete(asking), Belonging.BELONGING_VOTER)));
      LOG.info("{} joins the cluster", asking.id());
      return;
    }
    if (belonging.get() == Belonging.BELONGING_REMOVED) {
      throw refused(
          asking.id()
              + " was removed from this cluster. Start the machine under another id, or add it"
              + " again: varve cluster add "
              + asking.id());
    }
    // Until the first membership change, addresses come only from the configuration.
    if (members.version() > 0) {
      MemberConfig known = members.member(asking.id()).orElseThrow();
      requirePeerAddress(known, asking);
      if (!known.equals(asking)) {
        note(List.of(Members.entry(asking, belonging.get())));
      }
    }
  }

  private MemberConfig complete(MemberConfig asking) {
    try {
      return members.complete(asking);
    } catch (ErrorException e) {
      throw refused(e.getMessage());
    }
  }

  /** Ratis keeps using the first address it learned for a peer. */
  private static void requirePeerAddress(MemberConfig known, MemberConfig said) {
    if (!known.peerAddress().equals(said.peerAddress())) {
      throw refused(
          known.id()
              + " has the peer address "
              + known.peerAddress()
              + ", not "
              + said.peerAddress()
              + "; a member's peer address cannot change: use a new id");
    }
  }

  /**
   * Adds a node as a listener after {@link #forget}.
   *
   * @return the Raft index it must apply before it may vote
   */
  public synchronized long listen(String id) {
    requireLeader();
    RaftMembership now = raft.configuration();
    if (!now.has(id)) {
      if (members.refresh().member(id).isEmpty()) {
        throw refused(id + " is not a member of this cluster");
      }
      requireSnapshotPast(now.index());
      change(now, now.withListener(id));
      LOG.info("{} joined as a listener", id);
    }
    return await(reads.asLeader(), "get a read index");
  }

  /** Promotes a listener that has applied the given index. */
  public synchronized void promote(String id, long appliedIndex) {
    requireLeader();
    RaftMembership now = raft.configuration();
    if (now.voters().contains(id)) {
      return;
    }
    if (!now.listeners().contains(id)) {
      throw refused(id + " is not a listener");
    }
    if (members.refresh().listensOnly(id)) {
      throw refused(id + " stays a listener until it is promoted: varve cluster promote " + id);
    }
    if (appliedIndex < now.index()) {
      // It has not yet applied the entry that made it a listener.
      throw refused(IN_PROGRESS);
    }
    change(now, now.withVoter(id));
    LOG.info("{} was promoted to voter", id);
  }

  /**
   * A listener starts from the newest snapshot, which must include the configuration that removed
   * it. Replaying older configurations would make it consider itself a voter while still behind.
   */
  private void requireSnapshotPast(long index) {
    long deadline = time.nanoTime() + TIMEOUT.toNanos();
    while (raft.snapshotIndex() < index) {
      if (time.nanoTime() - deadline > 0) {
        throw unavailable("waiting for a snapshot at or after index " + index, null);
      }
      raft.requestSnapshot();
      sleep();
    }
  }

  // ---- an operator changes the members ----

  @Override
  public synchronized void add(MemberConfig asked, Belonging wanted, Collection<String> expected) {
    requireLeader();
    Optional<Belonging> belonging = members.refresh().belonging(asked.id());
    MemberConfig member = members.complete(asked);
    Optional<MemberConfig> known = members.member(member.id());
    if (belonging.equals(Optional.of(wanted)) && known.equals(Optional.of(member))) {
      return;
    }
    requireExpected(expected);
    if (known.isPresent()) {
      requirePeerAddress(known.get(), member);
      if (belonging.equals(Optional.of(Belonging.BELONGING_VOTER))
          && wanted != Belonging.BELONGING_VOTER) {
        throw refused(member.id() + " is already a voter; remove it first to make it a listener");
      }
    }
    note(List.of(Members.entry(member, wanted)));
    LOG.info("{} is a member now", member.id());
  }

  @Override
  public synchronized void remove(
      String id, Collection<String> expected, boolean evenWithoutMajority) {
    requireLeader();
    Optional<Belonging> belonging = members.refresh().belonging(id);
    if (belonging.isEmpty()) {
      throw refused("there is no member " + id + "; the members are " + ids());
    }
    if (belonging.get() == Belonging.BELONGING_REMOVED) {
      removeFromRaft(id, evenWithoutMajority);
      return;
    }
    requireExpected(expected);
    RaftMembership now = raft.configuration();
    RaftMembership left = now.without(id);
    if (left.voters().isEmpty()) {
      throw refused(id + " is the only voter");
    }
    requireMajority(id, left, evenWithoutMajority);
    if (id.equals(nodeId)) {
      String next = transfer("", nodeId);
      throw unavailable(id + " was the leader; the new leader, " + next + ", can remove it", null);
    }
    MemberConfig member = members.member(id).orElseThrow();
    note(List.of(Members.entry(member, Belonging.BELONGING_REMOVED)));
    LOG.info("{} is no longer a member", id);
    removeFromRaft(id, evenWithoutMajority);
  }

  private void removeFromRaft(String id, boolean evenWithoutMajority) {
    try {
      dropRemoved();
    } catch (StatusRuntimeException e) {
      if (!evenWithoutMajority) {
        throw e;
      }
      // The caller accepted this: the removal is in the log, and the next leader completes it.
      LOG.warn("{} leaves the group once a majority of the other voters answers", id);
    }
  }

  private void requireMajority(String id, RaftMembership left, boolean evenWithoutMajority) {
    Map<String, ProbeResponse> answers = peers.probe(PROBE_DEADLINE);
    long answering =
        left.voters().stream()
            .filter(voter ->
                voter.equals(nodeId)
                    || (answers.containsKey(voter) && Members.votes(answers.get(voter))))
            .count();
    if (answering <= left.voters().size() / 2 && !evenWithoutMajority) {
      throw refused(
          "without "
              + id
              + " only "
              + answering
              + " of "
              + left.voters().size()
              + " voters would answer, and nothing could be appended until a majority does");
    }
  }

  @Override
  public synchronized void promote(String id, Collection<String> expected) {
    requireLeader();
    Optional<Belonging> belonging = members.refresh().belonging(id);
    if (belonging.equals(Optional.of(Belonging.BELONGING_VOTER))) {
      return;
    }
    MemberConfig member =
        members
            .member(id)
            .orElseThrow(() -> refused("there is no member " + id + "; the members are " + ids()));
    requireExpected(expected);
    note(List.of(Members.entry(member, Belonging.BELONGING_VOTER)));
  }

  @Override
  public synchronized String transfer(String to, String from) {
    requireLeader();
    if (to.equals(nodeId) || !(from.isEmpty() || from.equals(nodeId))) {
      return nodeId;
    }
    List<String> voters = raft.configuration().voters();
    if (!to.isEmpty() && !voters.contains(to)) {
      throw refused(to + " is not a voter; the voters are " + new TreeSet<>(voters));
    }
    String next =
        to.isEmpty()
            ? LeaderPlacement.successor(
                    peers.probe(PROBE_DEADLINE).values().stream()
                        .filter(answer -> voters.contains(answer.getNodeId())))
                .orElseThrow(() -> refused("no other member can become the leader"))
            : to;
    requireTransferable(next);
    raft.handOver(next);
    long deadline = time.nanoTime() + TIMEOUT.toNanos();
    while (raft.leader().filter(leader -> !leader.equals(nodeId)).isEmpty()) {
      if (time.nanoTime() - deadline > 0) {
        String why = next + " has not taken over in time; " + nodeId + " remains the leader";
        // Each attempt pauses appends, so a retry must be able to choose another member.
        throw to.isEmpty() ? unavailable(why, null) : refused(why);
      }
      sleep();
    }
    return raft.leader().orElse(next);
  }

  /** Explains a transfer that Ratis would refuse, or that would pause appends in vain. */
  private void requireTransferable(String next) {
    List<String> refilling =
        raft.links(members.otherIds()).entrySet().stream()
            .filter(link -> link.getValue().getRefillBytes() > 0)
            .map(Map.Entry::getKey)
            .toList();
    if (raft.isReconfiguring()) {
      throw unavailable(
          "leadership cannot move during a membership change"
              + (refilling.isEmpty()
                  ? ""
                  : "; a snapshot is being sent to " + String.join(", ", refilling)),
          null);
    }
    if (refilling.contains(next)) {
      throw unavailable(next + " cannot lead until it has received a snapshot", null);
    }
  }

  /**
   * Drops removed members from the Raft configuration. A removed leader transfers leadership, and
   * its successor drops it.
   */
  public synchronized void dropRemoved() {
    if (members.version() == 0 || !raft.leads()) {
      return;
    }
    RaftMembership now = raft.configuration();
    RaftMembership left = now;
    for (RosterEntry entry : members.roster().getEntriesList()) {
      if (entry.getBelonging() == Belonging.BELONGING_REMOVED && !entry.getId().equals(nodeId)) {
        left = left.without(entry.getId());
      }
    }
    if (!left.equals(now)) {
      change(now, left);
    }
    if (members.belonging(nodeId).equals(Optional.of(Belonging.BELONGING_REMOVED))) {
      var _ = transfer("", nodeId);
    }
  }

  // ---- steps ----

  private void requireExpected(Collection<String> expected) {
    Set<String> now = ids();
    if (!expected.isEmpty() && !now.equals(new TreeSet<>(expected))) {
      throw refused(
          "the members are " + now + ", not " + new TreeSet<>(expected) + " as the caller expects");
    }
  }

  private Set<String> ids() {
    Set<String> ids = new TreeSet<>();
    members.all().forEach(member -> ids.add(member.id()));
    return ids;
  }

  /** Appends a change to the log. The first change also records all configured members. */
  private void note(List<RosterEntry> changes) {
    long version = members.version();
    List<RosterEntry> entries = new ArrayList<>();
    if (version == 0) {
      List<String> changed = changes.stream().map(RosterEntry::getId).toList();
      members.roster().getEntriesList().stream()
          .filter(entry -> !changed.contains(entry.getId()))
          .forEach(entries::add);
    }
    entries.addAll(changes);
    List<AppendOutcome> outcomes =
        await(
            raft.replicate(RosterRecords.change(version, entries, raft.now()).toByteString()),
            "write the change to the log");
    if (!(outcomes.get(0) instanceof AppendOutcome.Appended)) {
      throw unavailable("the membership was changed at the same time: " + outcomes.get(0), null);
    }
    members.refresh();
  }

  private void change(RaftMembership from, RaftMembership to) {
    raft.keepSending();
    CompletableFuture<Void> done;
    if (overdue != null && overdue.hasFailed(from, to)) {
      done = overdue.done();
      overdue = null;
    } else if (raft.isReconfiguring()) {
      throw unavailable(IN_PROGRESS, null);
    } else {
      done = raft.change(from, to, members);
    }
    try {
      var _ = await(done, "change the configuration");
    } catch (StatusRuntimeException e) {
      if (!(e.getCause() instanceof TimeoutException)) {
        throw e;
      }
      // Adding a node takes as long as its snapshot transfer.
      overdue = new Change(from, to, done);
      throw unavailable(IN_PROGRESS, e);
    }
  }

  private <T> T await(CompletableFuture<T> future, String what) {
    try {
      return waits.await(future, TIMEOUT);
    } catch (TimeoutException e) {
      throw unavailable("timed out trying to " + what, e);
    } catch (ExecutionException e) {
      throw unavailable("cannot " + what + ": " + e.getCause(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable("interrupted", e);
    }
  }

  private void sleep() {
    try {
      waits.sleep(POLL_MILLIS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unavailable("interrupted", e);
    }
  }

  private void requireLeader() {
    if (!raft.leads()) {
      throw unavailable("not the leader; the leader is " + raft.leader().orElse("not known"), null);
    }
  }

  private static StatusRuntimeException refused(String why) {
    return Status.FAILED_PRECONDITION.withDescription(why).asRuntimeException();
  }

  private static StatusRuntimeException unavailable(String why, @Nullable Exception cause) {
    return Status.UNAVAILABLE.withDescription(why).withCause(cause).asRuntimeException();
  }
}
