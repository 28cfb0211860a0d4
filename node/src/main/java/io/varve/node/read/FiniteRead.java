package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Events;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Streams the events that exist when the read starts. */
final class FiniteRead extends ServerStream<ReadResponse> {

  /**
   * What to read.
   *
   * @param limit at most this many events; 0 = all
   * @param first opens the cursor at the start
   */
  record Range(
      Selection selection,
      Direction direction,
      long limit,
      boolean tellsMissing,
      Supplier<EventCursor> first) {
    /** Parses a request; throws an {@link ErrorException} if it is malformed. */
    static Range of(ReadRequest request, Selections selections, LogReader reader) {
      Selection selection = selections.of(request, reader);
      Direction direction = request.getBackward() ? Direction.BACKWARD : Direction.FORWARD;
      long limit = Positions.checked(request.getLimit(), "limit");
      Supplier<EventCursor> first =
          switch (request.getStartCase()) {
            case FROM_VERSION -> {
              if (!(selection instanceof Selection.OneSource one)) {
                throw new ErrorException(
                    Errors.invalid("from_version", "from_version needs a source to be selected"));
              }
              long version = Positions.checked(request.getFromVersion(), "from_version");
              yield () -> reader.source(one.source(), version, direction);
            }
            case FROM_POSITION -> {
              long position = Positions.checked(request.getFromPosition(), "from_position");
              yield () -> selection.open(reader, position, direction);
            }
            case START_NOT_SET -> {
              long start = direction == Direction.FORWARD ? 1 : Long.MAX_VALUE;
              yield () -> selection.open(reader, start, direction);
            }
          };
      return new Range(selection, direction, limit, request.getTellMissing(), first);
    }
  }

  private final Range range;
  private final LogReader reader;
  private final Supplier<ByteString> logIdentity;
  private final ReadLimits options;

  /** Observes each sent message. */
  private final Consumer<ReadResponse> sent;

  private long left;
  private boolean begun;

  /** The head at the start of the read. */
  private long head;

  /** The last position scanned; initially 0. */
  private long lookedAt;

  FiniteRead(
      Executor workers,
      MessageSink<ReadResponse> sink,
      Runnable whenOver,
      Range range,
      LogReader reader,
      Supplier<ByteString> logIdentity,
      ReadLimits options,
      Consumer<ReadResponse> sent) {
    super(workers, reader, sink, whenOver);
    this.range = range;
    this.reader = reader;
    this.logIdentity = logIdentity;
    this.options = options;
    this.sent = sent;
    this.left = range.limit() == 0 ? Long.MAX_VALUE : range.limit();
  }

  @Override
  boolean step() {
    EventCursor cursor = cursor();
    boolean first = !begun;
    if (first) {
      cursor = hold(range.first().get());
      begun = true;
      head = cursor.head();
    } else if (cursor == null) {
      // The cursor was closed; resume after the last position scanned.
      long next = lookedAt + (range.direction() == Direction.FORWARD ? 1 : -1);
      cursor = hold(range.selection().open(reader, next, range.direction()));
    }
    Batch batch = new Batch(options.batchEvents(), options.batchBytes(), range.tellsMissing());
    boolean exhausted = false;
    boolean searching = false;
    int leftOut = 0;
    while (!batch.isFull() && left > 0 && !exhausted && leftOut < options.checkpointPositions()) {
      searching = !cursor.look();
      if (searching) {
        lookedAt = cursor.lookedAt();
        break;
      }
      Optional<StoredEvent> event = cursor.next().flatMap(this::upToHead);
      exhausted = event.isEmpty();
      if (event.isPresent()) {
        if (range.selection().leavesOut(event.get())) {
          leftOut++;
        } else {
          batch.add(event.get());
          left--;
        }
        lookedAt = event.get().position();
      }
    }
    exhausted |= left == 0;
    if (first || !batch.isEmpty() || leftOut > 0 || searching) {
      ReadResponse.Builder response =
          ReadResponse.newBuilder()
              .setLogIdentity(logIdentity.get())
              .setHead(head)
              .setUnknownFields(Events.asField(ReadResponse.EVENTS_FIELD_NUMBER, batch.events()));
      if (leftOut > 0 || searching) {
        response.setLookedAt(lookedAt);
      }
      ReadResponse message = response.build();
      sent.accept(message);
      sink().next(message);
    }
    if (exhausted) {
      complete();
    }
    return !exhausted;
  }

  /** Clips events and gap markers to the original head, which a reopened cursor can pass. */
  private Optional<StoredEvent> upToHead(StoredEvent found) {
    if (found.position() <= head) {
      return Optional.of(found);
    }
    return found.isMissing() && lookedAt < head && GapMarkers.firstPosition(found) <= head
        ? Optional.of(GapMarkers.movedTo(head, found))
        : Optional.empty();
  }
}
