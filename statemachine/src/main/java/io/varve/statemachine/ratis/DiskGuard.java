package io.varve.statemachine.ratis;

import io.varve.statemachine.CorruptStoreException;
import java.io.IOException;

/**
 * What a node does around the writes that Ratis and the store make, so that what it confirms is on
 * its disk. Called on Ratis's threads, in the order of the log where it concerns the log.
 */
public interface DiskGuard {

  /** For nodes whose disk is not looked after: tests of the state machine alone. */
  DiskGuard NONE = new DiskGuard() {};

  /**
   * Entries were written to the Raft log and are about to be synced. None of them is confirmed
   * before this returns and the sync has succeeded.
   *
   * @throws IOException if they must not be confirmed; counts as a failed write of the log
   */
  default void beforeLogSync() throws IOException {}

  /**
   * Entries are about to be removed from the end of the Raft log.
   *
   * @param first the first one to go
   * @throws IOException if they must not be removed; counts as a failed write of the log
   */
  default void beforeLogTruncation(long first) throws IOException {}

  /** An entry is committed and about to be applied; nobody has heard of its outcome yet. */
  default void onCommitted(long index) {}

  /**
   * The disk did not take what had to be written, or did not give what had to be read. The node
   * must take part in nothing from now on until it can write again.
   *
   * @param what what failed, for people
   */
  default void onDiskFailure(String what, Throwable cause) {}

  /**
   * What an entry needs cannot be read: the store is damaged, and no later entry can be applied.
   * The node must leave its group and be given a fresh copy by its peers.
   */
  default void onDamage(CorruptStoreException damage) {}
}
