package io.varve.statemachine.ratis;

import io.varve.statemachine.AppendOutcome;
import java.util.List;
import org.apache.ratis.protocol.ClientInvocationId;

/**
 * Observes the progress of Raft entries. Methods are called on Ratis threads, in log order for
 * applied entries. They must be quick and must not block.
 */
public interface ApplyListener {

  /**
   * Called on the leader just before a request is appended to the Raft log. If a submission has
   * returned without this call, the request is in no log.
   */
  void onLogging(ClientInvocationId id);

  /**
   * Called after an entry is applied, in any Raft role, unless the store already held it.
   *
   * @param id the submitting call
   * @param outcomes one per append
   */
  void onOutcomes(ClientInvocationId id, List<AppendOutcome> outcomes);

  /** How long deciding and writing an entry took. Not called for entries the store already held. */
  default void onApplyTime(long nanos, int appends) {}

  /**
   * Called after an entry of any kind is applied, or a snapshot is installed.
   *
   * @param index the newest applied Raft index
   * @param head the newest position
   */
  void onApplied(long index, long head);
}
