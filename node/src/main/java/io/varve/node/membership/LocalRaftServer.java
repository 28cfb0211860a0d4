package io.varve.node.membership;

import com.google.protobuf.ByteString;
import io.varve.node.disk.DiskFailure;
import io.varve.node.raft.EarlyElection;
import io.varve.proto.peer.v1.LeaderLoss;
import io.varve.proto.v1.MemberLink;
import io.varve.proto.v1.MemberRole;
import io.varve.statemachine.AppendOutcome;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** This node's running Raft server, as formation and membership use it. Thread-safe. */
public interface LocalRaftServer {

  /** Whether the server is running and no disk write has failed. */
  boolean isWell();

  /** Whether this node leads and accepts entries. */
  boolean leads();

  MemberRole role();

  long term();

  /** The leader's id, if known. */
  Optional<String> leader();

  /** The newest Raft index applied here. */
  long appliedIndex();

  /** The Raft index of the newest local snapshot, or −1 if there is none. */
  long snapshotIndex();

  /** Asks for a snapshot to be taken soon. */
  void requestSnapshot();

  /** Proposes an entry; see {@link Replicator#replicate}. */
  CompletableFuture<List<AppendOutcome>> replicate(ByteString command);

  /**
   * A read index: the commit index at the time of the call, once a majority has confirmed that this
   * node led after that.
   */
  CompletableFuture<Long> readIndex();

  /**
   * Transfers leadership to a voter once it has caught up. If that fails, this node stays leader.
   */
  void handOver(String id);

  /**
   * On the leader, ensures that replication to every member runs and survives a later failed
   * addition, after which Ratis stops the senders to all members that joined as listeners.
   */
  void keepSending();

  /** The replication status of the given members; empty on a non-leader. */
  Map<String, MemberLink> links(Collection<String> members);

  /** Present while the leader refuses connections; see {@link EarlyElection}. */
  Optional<LeaderLoss> leaderLoss();

  /** The timestamp for a new entry. */
  Instant now();

  /** The current Raft configuration, committed or not. */
  RaftMembership configuration();

  /**
   * The committed configuration; empty during a change, which may need the votes of the members it
   * removes.
   */
  Optional<RaftMembership> settledConfiguration();

  /** Whether a change is in progress, including the catch-up of a node that it adds. */
  boolean isReconfiguring();

  /**
   * Replaces the configuration. Leader only.
   *
   * @param from the expected current configuration
   * @param members supplies the addresses of new members
   */
  CompletableFuture<Void> change(RaftMembership from, RaftMembership to, Members members);

  Disk disk();

  /**
   * Stops the server.
   *
   * @return false on timeout, in which case the shutdown may or may not finish later
   */
  boolean closeWithin(Duration timeout);

  /** The disk operations that formation needs. */
  interface Disk {
    /** Records the synced Raft index. */
    void noteSynced();

    /** Tests whether the disk is writable after a failure that it may have caused. */
    void onSuspicion(Throwable cause);

    /** The first failure, if there was one. */
    @Nullable DiskFailure failure();

    /** Whether corruption prevents this member from applying entries. */
    boolean unusable();
  }
}
