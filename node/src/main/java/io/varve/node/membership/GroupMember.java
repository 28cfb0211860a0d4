package io.varve.node.membership;

import com.google.protobuf.ByteString;
import io.varve.node.disk.DiskFailure;
import io.varve.node.raft.EarlyElection;
import io.varve.proto.peer.v1.LeaderLoss;
import io.varve.proto.v1.MemberLink;
import io.varve.proto.v1.MemberRole;
import io.varve.statemachine.Outcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** This node's running Raft server, as its place in the cluster needs it. Thread-safe. */
public interface GroupMember {

  /** Whether it runs and its disk has taken everything so far. */
  boolean isWell();

  /** Whether this node leads and may be handed entries. */
  boolean leads();

  /** What this node does. */
  MemberRole role();

  /** The term it is in. */
  long term();

  /** The id of the node it takes for the leader. */
  Optional<String> leader();

  /** The newest Raft index applied here. */
  long appliedIndex();

  /** The newest Raft index that a snapshot of this node holds; −1 = there is none. */
  long snapshotIndex();

  /** Asks for a snapshot to be taken soon. */
  void requestSnapshot();

  /** Hands over an entry; see {@link Replicator#replicate}. */
  CompletableFuture<List<Outcome>> replicate(ByteString command);

  /**
   * A read index: the commit index at the time of the call, once a majority has confirmed that this
   * node led after that.
   */
  CompletableFuture<Long> readIndex();

  /** Asks another voter to lead, once it has everything; goes on leading if it does not. */
  void handOver(String id);

  /**
   * On the leader, makes sure that everybody in the group is sent entries, and will be if a later
   * addition fails. Ratis stops the senders to all that came as listeners then.
   */
  void keepSending();

  /** On the leader, how each of these members takes entries; empty elsewhere. */
  Map<String, MemberLink> links(Collection<String> members);

  /** Present while its leader refuses connections: see {@link EarlyElection}. */
  Optional<LeaderLoss> leaderLoss();

  /** The time to stamp an entry with. */
  Instant now();

  /** Who takes part in the group. */
  GroupConfiguration configuration();

  /**
   * The same once it is committed; empty while a change is under way, which may need the votes of
   * those that it leaves out.
   */
  Optional<GroupConfiguration> settledConfiguration();

  /**
   * Replaces the configuration, on the leader.
   *
   * @param from what it must still be
   * @param members where those are that are new in it
   */
  CompletableFuture<Void> change(GroupConfiguration from, GroupConfiguration to, Members members);

  /** The disk beneath it. */
  Disk disk();

  /**
   * Ends it.
   *
   * @return whether it has ended in time; if not, it is left to end, or not, by itself
   */
  boolean closeWithin(Duration patience);

  /** What the formation asks of the disk. */
  interface Disk {
    /** Notes how far the log is synced. */
    void noteSynced();

    /** Something failed that may have been the disk: tries whether it can be written. */
    void onSuspicion(Throwable cause);

    /** The first failure, if there was one. */
    @Nullable DiskFailure failure();

    /** Whether damage keeps this member from applying anything more. */
    boolean unusable();
  }
}
