package io.varve.statemachine.model;

import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Timer;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TimerSlot;

/** The model's timer records, per docs/storage-format.md. Times are whole microseconds. */
final class ModelTimers {
  static final String SOURCES = "_varve/timers/";
  static final String SET = "_varve/TimerSet";
  static final String CANCELLED = "_varve/TimerCancelled";
  static final String FIRED = "_varve/TimerFired";

  record Pending(TimerSlot slot, NewEvent request) {
    static Pending of(StoredEvent record) {
      try {
        NewEvent request = NewEvent.parseFrom(record.data());
        Timer timer = request.getTimer();
        long due =
            timer.hasAt()
                ? timer.getAt().getSeconds() * 1_000_000 + timer.getAt().getNanos() / 1_000
                : record.recordedMicros()
                    + timer.getDelay().getSeconds() * 1_000_000
                    + timer.getDelay().getNanos() / 1_000;
        return new Pending(new TimerSlot(due, record.position()), request);
      } catch (InvalidProtocolBufferException e) {
        throw new AssertionError(e);
      }
    }

    String source() {
      return request.getTimer().getSource();
    }

    Append firing() {
      return Append.newBuilder()
          .addEvents(record(request, FIRED).setTombstone(true))
          .addEvents(request.toBuilder().clearTimer().setSource(source()))
          .build();
    }
  }

  private ModelTimers() {}

  /** The append as it is stored: the records of its timers, and then its events. */
  static Append withRecords(Append sent) {
    Append.Builder stored = sent.toBuilder().clearEvents();
    for (NewEvent entry : sent.getEventsList()) {
      if (entry.getTimer().getCancel()) {
        stored.addEvents(record(entry, CANCELLED).setTombstone(true));
      } else if (entry.hasTimer()) {
        stored.addEvents(
            record(entry, SET)
                .setContentType("application/x-protobuf")
                .setData(entry.toByteString()));
      }
    }
    sent.getEventsList().stream().filter(entry -> !entry.hasTimer()).forEach(stored::addEvents);
    return stored.build();
  }

  /** The caller's view of a stored append's outcome. */
  static AppendOutcome withoutRecords(Append stored, AppendOutcome outcome) {
    long records =
        stored.getEventsList().stream()
            .filter(event -> event.getSource().startsWith(SOURCES))
            .count();
    if (records == 0 || !(outcome instanceof Appended all)) {
      return outcome;
    }
    return new Appended(
        all.firstPosition() + (records < stored.getEventsCount() ? records : 0),
        all.lastPosition(),
        all.versions().stream().filter(one -> !one.source().startsWith(SOURCES)).toList(),
        all.recordedMicros(),
        all.replayed(),
        all.originPositions(),
        all.uncompared());
  }

  private static NewEvent.Builder record(NewEvent entry, String type) {
    return NewEvent.newBuilder()
        .setSource(SOURCES + entry.getTimer().getSource())
        .setType(type)
        .setKey(entry.getTimer().getName());
  }
}
