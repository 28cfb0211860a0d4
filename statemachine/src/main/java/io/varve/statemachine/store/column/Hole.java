package io.varve.statemachine.store.column;

import com.google.protobuf.ByteString;

/**
 * A maximal range of expired positions.
 *
 * @param recordedMicros the recorded time of the last event
 * @param hashBefore the chain hash at {@code first - 1}
 * @param hashAfter the chain hash at {@code last}
 */
public record Hole(
    long first, long last, long recordedMicros, ByteString hashBefore, ByteString hashAfter) {
  /** Merges this hole with an overlapping or adjacent one. */
  public Hole with(Hole other) {
    Hole lower = other.first <= first ? other : this;
    Hole upper = other.last >= last ? other : this;
    return new Hole(
        lower.first, upper.last, upper.recordedMicros, lower.hashBefore, upper.hashAfter);
  }
}
