package io.varve.node.records;

import com.google.protobuf.ByteString;
import io.varve.statemachine.StoredEvent;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * A system record before decoding.
 *
 * @param position 0 if it was not read from a store, like {@code recordedMicros}
 * @param hasFirstFormat whether it was written before format level 4, which reserved further
 *     sources
 */
public record RawRecord(
    String type,
    String key,
    ByteString data,
    long position,
    long recordedMicros,
    boolean hasFirstFormat) {

  static RawRecord of(StoredEvent event) {
    return new RawRecord(
        event.type(),
        event.key(),
        event.data(),
        event.position(),
        event.recordedMicros(),
        event.hasFirstFormat());
  }

  public Instant recorded() {
    return Instant.EPOCH.plus(recordedMicros, ChronoUnit.MICROS);
  }
}
