package io.varve.statemachine.command;

import static io.varve.statemachine.command.WireFields.number;
import static io.varve.statemachine.command.WireFields.sized;

import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.Existence;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.statemachine.condition.LogView;
import io.varve.statemachine.store.codec.EncodedEvents;
import io.varve.statemachine.validation.AppendStructure;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The fast path for the common append: well-formed, with events, an optional id, and no conditions
 * except expected versions. Reused between appends; not thread-safe.
 */
public final class PlainAppend {
  private final WireFields in = new WireFields();
  private final PlainEvent event = new PlainEvent();
  private final EncodedEvents events;
  private final List<Expected> expected = new ArrayList<>();
  private boolean hasId;
  private long idHigh;
  private long idLow;
  private long knownPosition;

  /** The versions of a source at which a condition holds, both inclusive. */
  private record Expected(String source, long least, long most) {}

  /** Creates a reader that encodes each append's events into {@code events}. */
  public PlainAppend(EncodedEvents events) {
    this.events = events;
  }

  /**
   * Reads an append, and returns whether it is plain. If not, only {@link #encodeAll} may follow.
   */
  public boolean read(AppendBytes append) {
    int end = append.to;
    in.start(append.array, append.from, end);
    events.clear();
    while (in.takes(sized(Append.EVENTS_FIELD_NUMBER), end)) {
      if (!event.read(in)) {
        return false;
      }
      event.addTo(events, append.array);
    }
    expected.clear();
    while (in.takes(sized(Append.CONDITIONS_FIELD_NUMBER), end)) {
      if (!readCondition(append.array)) {
        return false;
      }
    }
    hasId = in.takes(sized(Append.APPEND_ID_FIELD_NUMBER), end);
    return (!hasId || readId(append.array)) && in.isAt(end) && events.count() > 0;
  }

  private boolean readCondition(byte[] bytes) {
    int end = in.enter();
    if (!in.takes(sized(Condition.EXPECTED_VERSION_FIELD_NUMBER), end)
        || in.enter() != end
        || !in.takes(sized(ExpectedVersion.SOURCE_FIELD_NUMBER), end)) {
      return false;
    }
    int length = in.skip();
    if (length == 0) {
      return false;
    }
    String source = events.source(bytes, in.offset() - length, length);
    if (in.takes(number(ExpectedVersion.EXACTLY_FIELD_NUMBER), end)) {
      long version = in.varint();
      expected.add(new Expected(source, version, version));
      return version >= 0 && in.isAt(end);
    }
    long existence =
        in.takes(number(ExpectedVersion.EXISTENCE_FIELD_NUMBER), end) ? in.varint() : 0;
    boolean exists = existence == Existence.EXISTENCE_MUST_EXIST_VALUE;
    expected.add(exists ? new Expected(source, 1, Long.MAX_VALUE) : new Expected(source, 0, 0));
    return (exists || existence == Existence.EXISTENCE_MUST_NOT_EXIST_VALUE) && in.isAt(end);
  }

  private boolean readId(byte[] bytes) {
    int end = in.enter();
    if (!in.takes(sized(AppendId.ID_FIELD_NUMBER), end) || in.skip() != AppendStructure.ID_BYTES) {
      return false;
    }
    ByteBuffer id = ByteBuffer.wrap(bytes);
    idHigh = id.getLong(in.offset() - AppendStructure.ID_BYTES);
    idLow = id.getLong(in.offset() - Long.BYTES);
    if (!in.takes(number(AppendId.KNOWN_POSITION_FIELD_NUMBER), end)) {
      return false;
    }
    knownPosition = in.varint();
    return in.isAt(end);
  }

  /**
   * Ensures that {@link #events} holds all events of the last append read, plain or not.
   *
   * @param parsed that append
   */
  public void encodeAll(Append parsed) {
    // Events are the first field, so read() has usually encoded all of them already.
    if (events.count() != parsed.getEventsCount()) {
      events.encode(parsed.getEventsList());
    }
  }

  /** Whether every source has the version that is expected of it. */
  public boolean holdsIn(LogView log) {
    for (int i = 0; i < expected.size(); i++) {
      Expected one = expected.get(i);
      long version = log.version(one.source());
      if (version < one.least() || version > one.most()) {
        return false;
      }
    }
    return true;
  }

  public EncodedEvents events() {
    return events;
  }

  public boolean hasId() {
    return hasId;
  }

  /** The first eight bytes of its id. */
  public long idHigh() {
    return idHigh;
  }

  /** The last eight bytes of its id. */
  public long idLow() {
    return idLow;
  }

  /** The {@code known_position} of the append id. */
  public long knownPosition() {
    return knownPosition;
  }
}
