package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.Events;
import io.varve.proto.v1.CaughtUp;
import io.varve.proto.v1.Checkpoint;
import io.varve.proto.v1.SubscribeResponse;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/**
 * Streams the events after a position, then follows the tail.
 *
 * <p>Every selected event up to {@code upTo} has been sent, and none after it. Switching between a
 * store cursor and the window of recent events therefore causes no gaps or duplicates.
 */
final class SubscriptionSender extends ServerStream<SubscribeResponse> {

  /** Its label in the metrics. */
  final String subscriber;

  private final Selection selection;
  private final boolean sendsGapMarkers;
  private final FieldNoticeGuard guard;
  private final LogReader reader;
  private final RecentEvents window;
  private final Supplier<ByteString> logIdentity;
  private final ReadLimits options;

  /** Receives each message's event count. */
  private final IntConsumer sent;

  private long upTo;

  /** A copy of {@code upTo} for other threads. */
  private volatile long sentUpTo;

  /** The last position sent in an event, checkpoint or caught-up message. */
  private long reportedUpTo;

  private long reportedNanos = Time.SYSTEM.nanoTime();
  private boolean caughtUpSent;

  /** Whether the filter has skipped positions not yet reported to the caller. */
  private volatile boolean owesCheckpoint;

  SubscriptionSender(
      Executor workers,
      MessageSink<SubscribeResponse> sink,
      String subscriber,
      Runnable whenOver,
      Selection selection,
      boolean sendsGapMarkers,
      FieldNoticeGuard guard,
      LogReader reader,
      RecentEvents window,
      Supplier<ByteString> logIdentity,
      ReadLimits options,
      IntConsumer sent) {
    super(workers, reader, sink, whenOver);
    this.subscriber = subscriber;
    this.selection = selection;
    this.sendsGapMarkers = sendsGapMarkers;
    this.guard = guard;
    this.reader = reader;
    this.window = window;
    this.logIdentity = logIdentity;
    this.options = options;
    this.sent = sent;
  }

  /** Begins to send the events after a position. */
  void startAfter(long position) {
    upTo = position;
    reportedUpTo = position;
    sentUpTo = position;
    start();
  }

  /** The number of positions the caller is behind the head. Thread-safe. */
  long lag() {
    try {
      return Math.max(0, reader.head() - sentUpTo);
    } catch (LogGoneException e) {
      return 0;
    }
  }

  /** Schedules a pending checkpoint, since no new event may come to trigger it. */
  void remind() {
    if (owesCheckpoint) {
      schedule();
    }
  }

  @Override
  boolean step() {
    if (guard.hasStopped()) {
      throw guard.error();
    }
    boolean more = advance();
    sentUpTo = upTo;
    return more;
  }

  private boolean advance() {
    EventCursor cursor = cursor().get();
    if (cursor != null) {
      catchUp(cursor);
      return true;
    }
    Optional<List<StoredEvent>> recent = window.after(upTo, options.batchEvents());
    if (recent.isEmpty()) {
      caughtUpSent = false;
      cursor().hold(selection.open(reader, upTo + 1, Direction.FORWARD));
      return true;
    }
    if (recent.get().isEmpty()) {
      return atTheHead();
    }
    follow(recent.get());
    return true;
  }

  private void catchUp(EventCursor cursor) {
    Batch batch = batch();
    boolean exhausted = false;
    int leftOut = 0;
    while (!batch.isFull() && !exhausted && leftOut < options.checkpointPositions()) {
      if (!cursor.look()) {
        upTo = Math.max(upTo, cursor.lookedAt());
        break;
      }
      Optional<StoredEvent> next = cursor.next();
      exhausted = next.isEmpty();
      if (next.isPresent()) {
        if (selection.leavesOut(next.get())) {
          leftOut++;
        } else if (guard.stopsAt(next.get())) {
          break;
        } else {
          batch.add(next.get());
        }
        upTo = next.get().position();
      }
    }
    if (exhausted) {
      // The cursor's filter matched nothing between its last event and its head.
      upTo = Math.max(upTo, cursor.head());
      cursor().close();
    }
    send(batch);
  }

  private void follow(List<StoredEvent> recent) {
    Batch batch = batch();
    for (StoredEvent candidate : recent) {
      if (batch.isFull()) {
        break;
      }
      if (selection.includes(candidate)) {
        if (guard.stopsAt(candidate)) {
          break;
        }
        batch.add(candidate);
      }
      upTo = candidate.position();
    }
    send(batch);
  }

  private boolean atTheHead() {
    if (!caughtUpSent) {
      caughtUpSent = true;
      sendResponse(response().setCaughtUp(CaughtUp.newBuilder().setPosition(upTo)).build());
      return true;
    }
    if (upTo > reportedUpTo
        && Time.SYSTEM.nanoTime() - reportedNanos > options.checkpointInterval().toNanos()) {
      checkpoint();
    }
    owesCheckpoint = upTo > reportedUpTo;
    return false;
  }

  private void send(Batch batch) {
    if (!batch.isEmpty()) {
      sent.accept(batch.events().size());
      sendResponse(
          response()
              .setUnknownFields(
                  Events.asBatch(SubscribeResponse.BATCH_FIELD_NUMBER, batch.events()))
              .build());
      reportedUpTo = batch.events().get(batch.events().size() - 1).position();
    } else if (upTo - reportedUpTo >= options.checkpointPositions()) {
      checkpoint();
    }
  }

  private void checkpoint() {
    sendResponse(response().setCheckpoint(Checkpoint.newBuilder().setPosition(upTo)).build());
  }

  private void sendResponse(SubscribeResponse message) {
    reportedUpTo = upTo;
    reportedNanos = Time.SYSTEM.nanoTime();
    sink().next(message);
  }

  private SubscribeResponse.Builder response() {
    return SubscribeResponse.newBuilder().setLogIdentity(logIdentity.get());
  }

  private Batch batch() {
    return new Batch(options.subscriptionEvents(), options.subscriptionBytes(), sendsGapMarkers);
  }
}
