package io.varve.node.read;

import io.varve.node.scheduling.Time;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogGoneException;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Streams events to one caller. Runs in bounded turns, and only while the caller is ready, so that
 * a few threads serve many streams.
 *
 * @param <T> the message type
 */
abstract class ServerStream<T> extends SerialTask {

  /** How many messages are sent before it is another stream's turn. */
  private static final int MESSAGES_PER_TURN = 8;

  /** Limited because a cursor pins obsolete files, including data erased from other logs. */
  private static final long CURSOR_LIFE_NANOS = TimeUnit.SECONDS.toNanos(10);

  private final LogReader reader;
  private final MessageSink<T> sink;
  private final Runnable whenOver;

  // Set by any thread.
  private volatile boolean started;
  private volatile boolean cancelled;
  private volatile @Nullable Error failure;
  private volatile boolean shallRest;

  // Written by the current worker, read by any thread.
  private final CursorSlot cursor = new CursorSlot();
  private volatile long lastSentNanos = Time.SYSTEM.nanoTime();

  // Confined to the current worker.
  private long erased;
  private boolean over;

  /**
   * Creates a stream that waits for {@link #start()}.
   *
   * @param whenOver runs once, when the stream ends for any reason
   */
  ServerStream(Executor workers, LogReader reader, MessageSink<T> sink, Runnable whenOver) {
    super(workers);
    this.reader = reader;
    this.sink = sink;
    this.whenOver = whenOver;
  }

  final void start() {
    started = true;
    schedule();
  }

  /** Ends the stream because the caller is gone. */
  final void cancel() {
    cancelled = true;
    schedule();
  }

  /** Ends the stream with an error. */
  final void fail(Error error) {
    failure = error;
    schedule();
  }

  /** Whether the stream has started and is under backpressure. */
  final boolean isHeldBack() {
    return started && !sink.isReady();
  }

  final boolean holdsCursor() {
    return cursor.get() != null;
  }

  /**
   * Closes the cursor, which pins files and memory, if nothing was sent for {@code idleNanos}. It
   * reopens at the same position when the caller is ready.
   */
  final void restIfIdle(long idleNanos) {
    if (holdsCursor() && Time.SYSTEM.nanoTime() - lastSentNanos > idleNanos) {
      shallRest = true;
      schedule();
    }
  }

  /**
   * Sends at most one message. The cursor may have been closed since the last step.
   *
   * @return false if there is nothing to do until the stream is scheduled again
   */
  abstract boolean step();

  final MessageSink<T> sink() {
    return sink;
  }

  final CursorSlot cursor() {
    return cursor;
  }

  /** Ends the stream successfully. */
  final void complete() {
    if (finish()) {
      sink.completed();
    }
  }

  @Override
  final void work() {
    try {
      for (int i = 0; i < MESSAGES_PER_TURN; i++) {
        Error failed = failure;
        if (over) {
          return;
        }
        if (cancelled) {
          finish();
          return;
        }
        if (failed != null) {
          throw new ErrorException(failed);
        }
        if (!started || !sink.isReady()) {
          rest();
          return;
        }
        requireLog();
        closeStaleCursor();
        if (!step()) {
          return;
        }
        lastSentNanos = Time.SYSTEM.nanoTime();
      }
      schedule();
    } catch (RuntimeException e) {
      if (finish()) {
        sink.failed(Errors.of(e instanceof StoreException ? cause(e) : e));
      }
    }
  }

  /** Throws if the log was dropped, which a cursor would not notice. */
  private void requireLog() {
    var _ = reader.head();
  }

  /** An open cursor would still return events erased since it was opened. */
  private void closeStaleCursor() {
    long erasedNow = reader.gone().erased();
    if (erasedNow != erased || cursor.ageNanos() > CURSOR_LIFE_NANOS) {
      cursor.close();
    }
    erased = erasedNow;
  }

  /** Missing rows are not corruption if the log was dropped. */
  private RuntimeException cause(RuntimeException failure) {
    try {
      requireLog();
      return failure;
    } catch (RuntimeException why) {
      return why instanceof LogGoneException ? why : failure;
    }
  }

  private void rest() {
    if (shallRest) {
      shallRest = false;
      cursor.close();
    }
  }

  private boolean finish() {
    if (over) {
      return false;
    }
    over = true;
    cursor.close();
    whenOver.run();
    return true;
  }

  /** The events of one message, limited by count and size. */
  static final class Batch {
    private final int maxEvents;
    private final int maxBytes;
    private final boolean takesMissing;
    private static final String UNCERTAIN_GAP =
        ". A filter may have matched each expired event with its sources, types, tag names and indexed fields. Tags and fields are unknown for events that expired before format level 8 was active, or before the index was ready. A read that asks for erasure notices also matches expired notices";

    private final List<StoredEvent> events = new ArrayList<>();
    private int bytes;

    Batch(int maxEvents, int maxBytes, boolean takesMissing) {
      this.takesMissing = takesMissing;
      this.maxEvents = maxEvents;
      this.maxBytes = maxBytes;
    }

    /** Adds an event. Throws for a gap marker unless the caller accepts them. */
    void add(StoredEvent event) {
      if (event.isMissing() && !takesMissing) {
        throw new ErrorException(
            ErrorCode.ERROR_CODE_EVENTS_MISSING,
            "OUT_OF_RANGE: requested events have expired, "
                + event.data().toStringUtf8()
                + (GapMarkers.isUncertain(event) ? UNCERTAIN_GAP : "")
                + ". Start after them, read only source prefixes that have lost no events, or ask for gaps to be reported");
      }
      events.add(event);
      bytes += event.size();
    }

    boolean isFull() {
      return events.size() >= maxEvents || bytes >= maxBytes;
    }

    boolean isEmpty() {
      return events.isEmpty();
    }

    List<StoredEvent> events() {
      return events;
    }
  }
}
