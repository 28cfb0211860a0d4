package io.varve.sources;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import java.util.List;
import java.util.Optional;

/**
 * The storage layout of timers ({@code docs/storage-format.md}). Each change of a timer is a record
 * whose key is the timer's name. A timer is pending while its key's newest record is {@link #SET}.
 */
public final class TimerRecords {
  /** The prefix of the records' sources, followed by the owning source. */
  public static final String SOURCES = SystemSource.PREFIX + "timers/";

  /** The longest owning source in bytes, so that the records' source is a valid name. */
  public static final int MAX_OWNER_BYTES = 512 - SOURCES.length();

  /** Its payload is the request's {@code NewEvent}, with the timer. */
  public static final String SET = SystemSource.PREFIX + "TimerSet";

  /** A tombstone. */
  public static final String CANCELLED = SystemSource.PREFIX + "TimerCancelled";

  /** A tombstone that directly precedes the fired event. */
  public static final String FIRED = SystemSource.PREFIX + "TimerFired";

  public static final List<String> TYPES = List.of(SET, CANCELLED, FIRED);

  private TimerRecords() {}

  public static boolean areIn(String source) {
    return source.startsWith(SOURCES);
  }

  /** The source that owns the timers in a source of records; any other source itself. */
  public static String owner(String source) {
    return areIn(source) ? source.substring(SOURCES.length()) : source;
  }

  public static boolean hasTimers(Append append) {
    for (int i = 0; i < append.getEventsCount(); i++) {
      if (append.getEvents(i).hasTimer()) {
        return true;
      }
    }
    return false;
  }

  /** The source that an append's event or timer is for. */
  public static String sourceOf(NewEvent event) {
    return event.hasTimer() ? event.getTimer().getSource() : event.getSource();
  }

  /** Decodes the payload of a {@link #SET} record; empty if it is something else. */
  public static Optional<NewEvent> parse(ByteString payload) {
    try {
      return Optional.of(NewEvent.parseFrom(payload)).filter(NewEvent::hasTimer);
    } catch (InvalidProtocolBufferException writtenBeforeTimers) {
      return Optional.empty();
    }
  }

  /** The event that a timer appends. */
  public static NewEvent fired(NewEvent timer) {
    return timer.toBuilder().setSource(timer.getTimer().getSource()).clearTimer().build();
  }
}
