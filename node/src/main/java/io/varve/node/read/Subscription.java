package io.varve.node.read;

import com.google.protobuf.ByteString;
import io.varve.node.wire.Events;
import io.varve.proto.v1.CaughtUp;
import io.varve.proto.v1.Checkpoint;
import io.varve.proto.v1.SubscribeResponse;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogDroppedException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import java.util.function.Supplier;

/**
 * Sends the events after a position, and then those that come.
 *
 * <p>{@code upTo} is its whole memory: every selected event up to there was sent, none behind it.
 * So whether the next events come from a cursor over the store or from the window of recent ones,
 * there is neither a gap nor a duplicate.
 */
final class Subscription extends EventStream<SubscribeResponse> {

  private final Selection selection;
  private final boolean tellsMissing;
  private final LogReader reader;
  private final RecentEvents window;
  private final Supplier<ByteString> logIdentity;
  private final ReadOptions options;

  /** Hears how many events each message has. */
  private final IntConsumer sent;

  private long upTo;

  /** The same, for those who look from outside. */
  private volatile long sentUpTo;

  /** The newest position the caller can know of: of an event or a notice. */
  private long told;

  private long toldAtNanos = System.nanoTime();
  private boolean toldCaughtUp;

  /** Whether a filter has skipped events that the caller does not yet know to be behind it. */
  private volatile boolean owesCheckpoint;

  Subscription(
      Executor workers,
      MessageSink<SubscribeResponse> sink,
      Runnable whenOver,
      Selection selection,
      boolean tellsMissing,
      LogReader reader,
      RecentEvents window,
      Supplier<ByteString> logIdentity,
      ReadOptions options,
      IntConsumer sent) {
    super(workers, reader, sink, whenOver);
    this.selection = selection;
    this.tellsMissing = tellsMissing;
    this.reader = reader;
    this.window = window;
    this.logIdentity = logIdentity;
    this.options = options;
    this.sent = sent;
  }

  /** Begins to send the events after a position. */
  void startAfter(long position) {
    upTo = position;
    told = position;
    sentUpTo = position;
    start();
  }

  /** By how many positions its caller is behind its log's head. Any thread may ask. */
  long lag() {
    try {
      return Math.max(0, reader.head() - sentUpTo);
    } catch (LogDroppedException e) {
      return 0;
    }
  }

  /** Has it send the checkpoint that it owes, if it is time: the head may not move for long. */
  void remind() {
    if (owesCheckpoint) {
      schedule();
    }
  }

  @Override
  boolean step() {
    boolean more = advance();
    sentUpTo = upTo;
    return more;
  }

  private boolean advance() {
    EventCursor cursor = cursor();
    if (cursor != null) {
      catchUp(cursor);
      return true;
    }
    Optional<List<StoredEvent>> recent = window.after(upTo, options.batchEvents());
    if (recent.isEmpty()) {
      toldCaughtUp = false;
      hold(selection.open(reader, upTo + 1, Direction.FORWARD));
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
        } else {
          batch.add(next.get());
        }
        upTo = next.get().position();
      }
    }
    if (exhausted) {
      // The cursor's filter matched nothing between its last event and its head.
      upTo = Math.max(upTo, cursor.head());
      closeCursor();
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
        batch.add(candidate);
      }
      upTo = candidate.position();
    }
    send(batch);
  }

  private boolean atTheHead() {
    if (!toldCaughtUp) {
      toldCaughtUp = true;
      tell(notice().setCaughtUp(CaughtUp.newBuilder().setPosition(upTo)).build());
      return true;
    }
    if (upTo > told && System.nanoTime() - toldAtNanos > options.checkpointInterval().toNanos()) {
      checkpoint();
    }
    owesCheckpoint = upTo > told;
    return false;
  }

  private void send(Batch batch) {
    if (!batch.isEmpty()) {
      sent.accept(batch.events().size());
      tell(
          notice()
              .setUnknownFields(
                  Events.asBatch(SubscribeResponse.BATCH_FIELD_NUMBER, batch.events()))
              .build());
      told = batch.events().get(batch.events().size() - 1).position();
    } else if (upTo - told >= options.checkpointPositions()) {
      checkpoint();
    }
  }

  private void checkpoint() {
    tell(notice().setCheckpoint(Checkpoint.newBuilder().setPosition(upTo)).build());
  }

  private void tell(SubscribeResponse message) {
    told = upTo;
    toldAtNanos = System.nanoTime();
    sink().next(message);
  }

  private SubscribeResponse.Builder notice() {
    return SubscribeResponse.newBuilder().setLogIdentity(logIdentity.get());
  }

  private Batch batch() {
    return new Batch(options.subscriptionEvents(), options.subscriptionBytes(), tellsMissing);
  }
}
