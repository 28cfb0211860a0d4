package io.varve.node.formation;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.membership.LocalRaftServer;
import java.io.IOException;
import java.util.Optional;

/**
 * The local state that {@link Formation} controls: identity, Raft log, store and Raft server.
 * Methods that write throw {@link java.io.UncheckedIOException} or {@link
 * io.varve.statemachine.StoreDiskException} when the disk fails.
 */
interface LocalNodeState {

  /** Persists the identity; durable on return. */
  void keep(NodeIdentity identity);

  /**
   * Recovers the Raft log and makes it durable.
   *
   * @return which acknowledged state is lost; empty if no loss was found
   * @throws IOException if the log cannot be read or written; this does not prove a loss
   */
  Optional<String> lostDisk(NodeIdentity now) throws IOException;

  /** Describes the conflict between a leader and this node's committed entries, if any. */
  Optional<String> diverged();

  /** Replaces the Raft log by an empty one. */
  void format(NodeIdentity now);

  /** Like {@link #format}, but also clears the store if the disk was declared lost. */
  void startOver(NodeIdentity now);

  /** Marks the disk as lost until it is formatted. */
  void declareLost(NodeIdentity now, String why);

  /** Undoes {@link #declareLost}. */
  void withdrawLost(NodeIdentity now);

  /**
   * Looks for a corrupt log segment, and either deletes it or declares the disk lost.
   *
   * @return whether one was found
   */
  boolean repairLog(NodeIdentity now);

  /**
   * Starts the Raft server.
   *
   * @param onDiskFailure called on any thread
   * @throws IllegalStateException if it cannot start
   */
  LocalRaftServer start(NodeIdentity now, Runnable onDiskFailure);

  /** Fails all entries that were submitted to the Raft server and have no outcome yet. */
  void entriesLost(String why);

  /** Whether the log's founding command was applied here. */
  boolean founded();

  /** The log's {@link io.varve.statemachine.Capability} as applied here. */
  int formatLevel();

  /** The newest position applied here. */
  long head();

  /** The newest Raft index applied here; 0 = none. */
  long appliedIndex();

  /** Reopens the store after a write may have failed. */
  void reopenStore();

  /** Deletes the corrupt store that was kept until the refill completed. */
  void deleteDamagedStore();
}
