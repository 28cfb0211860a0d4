package io.varve.node.formation;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.membership.GroupMember;
import java.io.IOException;
import java.util.Optional;

/**
 * What the formation decides about on this node itself: its identity, its Raft log, its store and
 * its Raft server. Methods that write throw {@link java.io.UncheckedIOException} or {@link
 * io.varve.statemachine.StoreDiskException} when the disk fails.
 */
interface OwnNode {

  /** Keeps an identity; durable when it returns. */
  void keep(NodeIdentity identity);

  /**
   * Makes the Raft log on the disk whole and durable.
   *
   * @return why what lies there cannot be what this node once acknowledged; empty = it may be
   * @throws IOException if it cannot be read or written: then nothing is known yet
   */
  Optional<String> lostDisk(NodeIdentity now) throws IOException;

  /** How a leader has contradicted what this node knew as committed; empty = none has. */
  Optional<String> diverged();

  /** Begins with an empty Raft log. */
  void format(NodeIdentity now);

  /** The same, and without what the store still holds if that may be what is damaged. */
  void beginAnew(NodeIdentity now);

  /** From now on, until it is formatted, this counts as a lost disk. */
  void declareLost(NodeIdentity now, String why);

  /** This was no lost disk after all. */
  void withdrawLost(NodeIdentity now);

  /**
   * Looks for damage that keeps the Raft server from starting, and deals with it.
   *
   * @return whether there was any: it may start now, or counts as a lost disk
   */
  boolean mendLog(NodeIdentity now);

  /**
   * Starts the Raft server.
   *
   * @param onDiskFailure called on any thread
   * @throws IllegalStateException if it cannot start
   */
  GroupMember start(NodeIdentity now, Runnable onDiskFailure);

  /** Nothing that was handed to the Raft server and is not answered will be. */
  void entriesLost(String why);

  /** Whether the log's founding command was applied here. */
  boolean founded();

  /** The log's {@link io.varve.statemachine.FormatLevel} as applied here. */
  int formatLevel();

  /** The newest position applied here. */
  long head();

  /** The newest Raft index applied here; 0 = none. */
  long appliedIndex();

  /** Opens the store anew, as a write to it may have failed. */
  void reopenStore();

  /** Deletes the damaged store that was kept until there was another. */
  void deleteDamagedStore();
}
