package io.varve.statemachine.ratis;

import io.varve.statemachine.CorruptStoreException;
import java.io.IOException;

/**
 * Hooks around the writes of Ratis and the store, with which a node ensures that acknowledged data
 * is on disk. Called on Ratis threads, in log order for log operations.
 */
public interface DiskGuard {

  /** Does nothing. For tests of the state machine alone. */
  DiskGuard NONE = new DiskGuard() {};

  /**
   * Called before written Raft entries are synced. None is acknowledged until this returns and the
   * sync succeeds.
   *
   * @throws IOException to prevent the acknowledgement; counts as a failed log write
   */
  default void beforeLogSync() throws IOException {}

  /**
   * Called before the end of the Raft log is truncated.
   *
   * @param first the first index to remove
   * @throws IOException to prevent the truncation; counts as a failed log write
   */
  default void beforeLogTruncation(long first) throws IOException {}

  /** Called before a committed entry is applied, and so before its outcome is reported. */
  default void onCommitted(long index) {}

  /**
   * Reports a failed disk read or write. The node must stop participating until it can write again.
   *
   * @param what a description of the failure
   */
  default void onDiskFailure(String what, Throwable cause) {}

  /**
   * Reports that the store is corrupt, so no further entry can be applied. The node must leave its
   * group and get a fresh copy from its peers.
   */
  default void onDamage(CorruptStoreException damage) {}
}
