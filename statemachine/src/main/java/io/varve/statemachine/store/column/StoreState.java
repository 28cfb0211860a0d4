package io.varve.statemachine.store.column;

import com.google.protobuf.ByteString;
import io.varve.statemachine.store.codec.ChainHasher;

/**
 * A log's state record, written with every batch that uses the log.
 *
 * @param appliedTerm the Raft term of the newest applied entry; 0 = none
 * @param appliedIndex its Raft index; −1 = none
 * @param head the newest position; 0 = the log is empty
 * @param recordedMicros the recorded time of the event at the head; 0 = the log is empty
 * @param nextSource the next unused source number, from 1
 * @param nextLabel the next unused label number, from 1
 * @param chainHash the chain hash at the head, 32 bytes
 */
public record StoreState(
    long appliedTerm,
    long appliedIndex,
    long head,
    long recordedMicros,
    long nextSource,
    long nextLabel,
    ByteString chainHash) {

  /** The state before any entry is applied. */
  public static StoreState empty() {
    return new StoreState(0, -1, 0, 0, 1, 1, ByteString.copyFrom(new byte[ChainHasher.BYTES]));
  }

  /** Returns a copy with another applied term and index. */
  public StoreState at(long term, long index) {
    return new StoreState(term, index, head, recordedMicros, nextSource, nextLabel, chainHash);
  }
}
