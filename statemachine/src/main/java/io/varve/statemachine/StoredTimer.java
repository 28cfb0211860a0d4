package io.varve.statemachine;

import com.google.protobuf.Timestamp;
import com.google.protobuf.UnknownFieldSet;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Timer;
import io.varve.sources.TimerRecords;
import java.util.Optional;

/**
 * A timer as its record holds it, and the encoding of timer records. Every node must write the same
 * bytes.
 *
 * @param request the append's entry that set it
 */
public record StoredTimer(TimerSlot slot, NewEvent request) {
  private static final UnknownFieldSet NO_FIELDS = UnknownFieldSet.getDefaultInstance();

  /** Decodes a record that sets a timer; empty for anything else. */
  public static Optional<StoredTimer> of(Lookup found) {
    return found instanceof StoredEvent record && is(record, TimerRecords.SET)
        ? TimerRecords.parse(record.data())
            .map(request ->
                new StoredTimer(
                    slot(request.getTimer(), record.recordedMicros(), record.position()), request))
        : Optional.empty();
  }

  /** Whether an event is a timer record of a type. */
  public static boolean is(StoredEvent event, String type) {
    return event.type().equals(type) && TimerRecords.areIn(event.source());
  }

  /** The slot of a timer whose record has this time and position. Rounds up to a microsecond. */
  public static TimerSlot slot(Timer timer, long recordedMicros, long position) {
    long due =
        timer.hasAt()
            ? micros(timer.getAt().getSeconds(), timer.getAt().getNanos())
            : recordedMicros + micros(timer.getDelay().getSeconds(), timer.getDelay().getNanos());
    return new TimerSlot(due, position);
  }

  private static long micros(long seconds, int nanos) {
    return seconds * 1_000_000 + (nanos + 999) / 1_000;
  }

  /**
   * The record of an append's timer. It keeps a delay as it was sent, so that a retry has the same
   * digest, and drops unknown fields, which a later release might read.
   */
  public static NewEvent record(NewEvent request) {
    Timer timer = request.getTimer();
    if (timer.hasCancel()) {
      return record(timer, TimerRecords.CANCELLED).setTombstone(true).build();
    }
    NewEvent.Builder known = request.toBuilder().setUnknownFields(NO_FIELDS);
    Timer.Builder when = timer.toBuilder().setUnknownFields(NO_FIELDS);
    if (timer.hasAt()) {
      when.setAt(known(timer.getAt()));
    } else {
      when.setDelay(timer.getDelay().toBuilder().setUnknownFields(NO_FIELDS));
    }
    if (request.hasOccurred()) {
      known.setOccurred(known(request.getOccurred()));
    }
    return record(timer, TimerRecords.SET)
        .setContentType("application/x-protobuf")
        .setData(known.setTimer(when).build().toByteString())
        .build();
  }

  private static NewEvent.Builder record(Timer timer, String type) {
    return NewEvent.newBuilder()
        .setSource(TimerRecords.SOURCES + timer.getSource())
        .setType(type)
        .setKey(timer.getName());
  }

  private static Timestamp.Builder known(Timestamp time) {
    return time.toBuilder().setUnknownFields(NO_FIELDS);
  }

  public NewEvent firedRecord() {
    return record(request.getTimer(), TimerRecords.FIRED).setTombstone(true).build();
  }

  /** The event that it appends. */
  public NewEvent event() {
    return TimerRecords.fired(request);
  }
}
