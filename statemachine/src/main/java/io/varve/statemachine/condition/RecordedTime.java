package io.varve.statemachine.condition;

import com.google.protobuf.Timestamp;
import io.varve.proto.v1.Append;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * The recorded time that an append's events get if they commit: the current time, or one imported
 * from another log.
 *
 * @param micros microseconds since the epoch
 * @param refused why the imported time is invalid; empty if it is valid
 */
public record RecordedTime(long micros, Optional<Refused> refused) {

  private static final String FIELD = "append.recorded";

  /** The entry's timestamp, or the log's last recorded time if that is later. */
  public static RecordedTime now(long stampMicros, long lastMicros) {
    return new RecordedTime(Math.max(stampMicros, lastMicros), Optional.empty());
  }

  /**
   * Validates an imported recorded time.
   *
   * @param append an append with a recorded time
   * @param stampMicros the upper bound: when the leader received the append
   * @param lastMicros the lower bound: the log's last recorded time
   */
  public static RecordedTime brought(Append append, long stampMicros, long lastMicros) {
    RecordedTime now = now(stampMicros, lastMicros);
    Timestamp brought = append.getRecorded();
    Instant time;
    long micros;
    try {
      time = Instant.ofEpochSecond(brought.getSeconds(), brought.getNanos());
      micros =
          Math.addExact(
              Math.multiplyExact(time.getEpochSecond(), 1_000_000), time.getNano() / 1_000);
    } catch (DateTimeException | ArithmeticException e) {
      return now.refused(
          FIELD + " is not a valid time: " + brought.getSeconds() + " seconds since 1970");
    }
    if (micros < lastMicros) {
      return now.refused(
          FIELD + " is " + time + ", before the log's last recorded time, " + instant(lastMicros));
    }
    if (micros > stampMicros) {
      return now.refused(
          FIELD
              + " is "
              + time
              + ", in the future: the leader's clock says "
              + instant(stampMicros));
    }
    return new RecordedTime(micros, Optional.empty());
  }

  private RecordedTime refused(String why) {
    return new RecordedTime(micros, Optional.of(new Refused(Refusal.INVALID_ARGUMENT, FIELD, why)));
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }
}
