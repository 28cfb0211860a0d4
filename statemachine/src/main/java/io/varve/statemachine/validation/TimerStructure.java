package io.varve.statemachine.validation;

import static io.varve.statemachine.validation.AppendStructure.eventField;
import static io.varve.statemachine.validation.AppendStructure.refused;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Timer;
import io.varve.sources.SystemSource;
import io.varve.sources.TimerRecords;
import io.varve.statemachine.AppendOutcome.Refused;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The part of {@link AppendStructure} that checks a timer, apart from its event. */
final class TimerStructure {
  private static final long MAX_DELAY_SECONDS = TimeUnit.DAYS.toSeconds(36_525);

  private TimerStructure() {}

  static Optional<Refused> check(Append append, int index) {
    NewEvent entry = append.getEvents(index);
    Timer timer = entry.getTimer();
    if (append.hasOrigin() || append.hasRecorded()) {
      return refused(
          eventField(index, "timer"),
          "an append with an origin or a recorded time cannot have timers");
    }
    if (!entry.getSource().isEmpty()) {
      return refused(eventField(index, "source"), "a timer's source belongs in timer.source");
    }
    int bytes = timer.getSourceBytes().size();
    if (bytes == 0 || bytes > TimerRecords.MAX_OWNER_BYTES) {
      return refused(
          eventField(index, "timer.source"),
          "a timer's source must have 1 to "
              + TimerRecords.MAX_OWNER_BYTES
              + " bytes, not "
              + bytes);
    }
    if (SystemSource.isReserved(timer.getSource())) {
      return refused(eventField(index, "timer.source"), "a system source cannot have timers");
    }
    if (timer.getName().isEmpty()) {
      return refused(eventField(index, "timer.name"), "a timer needs a name");
    }
    return switch (timer.getActionCase()) {
      case AT ->
          isIn(
                  timer.getAt().getSeconds(),
                  timer.getAt().getNanos(),
                  AppendValidator.LAST_SECOND - 1)
              ? Optional.empty()
              : refused(
                  eventField(index, "timer.at"),
                  "a due time must be in the years 1970 to 9999, not "
                      + timer.getAt().getSeconds()
                      + " seconds and "
                      + timer.getAt().getNanos()
                      + " nanos");
      case DELAY ->
          isIn(timer.getDelay().getSeconds(), timer.getDelay().getNanos(), MAX_DELAY_SECONDS)
              ? Optional.empty()
              : refused(
                  eventField(index, "timer.delay"),
                  "a delay must be 0 to 100 years, not "
                      + timer.getDelay().getSeconds()
                      + " seconds and "
                      + timer.getDelay().getNanos()
                      + " nanos");
      case CANCEL ->
          timer.getCancel() && entry.toBuilder().clearTimer().build().getSerializedSize() == 0
              ? Optional.empty()
              : refused(
                  eventField(index, "timer.cancel"),
                  "cancel must be true, and a cancellation cannot have an event");
      case ACTION_NOT_SET ->
          refused(eventField(index, "timer"), "a timer needs one of at, delay and cancel");
    };
  }

  private static boolean isIn(long seconds, int nanos, long maxSeconds) {
    return seconds >= 0 && seconds <= maxSeconds && nanos >= 0 && nanos < 1_000_000_000;
  }
}
