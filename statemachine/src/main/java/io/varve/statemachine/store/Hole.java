package io.varve.statemachine.store;

import com.google.protobuf.ByteString;

/**
 * Adjacent positions that have expired. No other hole touches it.
 *
 * @param recordedMicros when the last of them was recorded
 * @param hashBefore the chain hash at the position before the first
 * @param hashAfter the chain hash at the last
 */
public record Hole(
    long first, long last, long recordedMicros, ByteString hashBefore, ByteString hashAfter) {
  /** This and one that overlaps or touches it, as one. */
  Hole with(Hole other) {
    Hole lower = other.first <= first ? other : this;
    Hole upper = other.last >= last ? other : this;
    return new Hole(
        lower.first, upper.last, upper.recordedMicros, lower.hashBefore, upper.hashAfter);
  }
}
