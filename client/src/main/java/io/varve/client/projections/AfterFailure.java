package io.varve.client.projections;

import io.varve.client.ClientClosedException;
import io.varve.client.EventsGoneException;
import io.varve.client.InvalidArgumentException;
import io.varve.client.LogIdentityMismatchException;
import io.varve.client.LogNotFoundException;
import io.varve.client.OutOfRangeException;
import io.varve.client.PermissionDeniedException;
import io.varve.client.UnauthenticatedException;
import io.varve.client.UnimplementedException;

/** What a partition does after a failure. */
enum AfterFailure {
  /** Try the same again after a while. */
  RETRY,

  /** The event is to be parked, but no more may be: wait for room, and try it meanwhile. */
  WAIT,

  /** Set the event's source aside, and go on with the others. */
  PARK,

  /** Nothing mends this: the projection ends. */
  STOP;

  /** Counts the failures of one event, and decides after each. Not thread-safe. */
  static final class Attempts {
    private static final int MAX = 1_000;

    private final Projection<?> projection;
    private long ofEvent;
    private long ofConnection;

    Attempts(Projection<?> projection) {
      this.projection = projection;
    }

    /**
     * After a handler has failed to apply the event once more.
     *
     * @param room whether another source may be parked
     */
    AfterFailure after(HandlerFailure failure, boolean room) {
      if (failure.newerEvent().isPresent()) {
        return STOP;
      }
      boolean again =
          failure.isTransient()
              ? ++ofConnection < projection.storeAttempts()
              : ++ofEvent < Math.min(projection.retry().maxAttempts(), MAX);
      if (again) {
        return RETRY;
      }
      if (room) {
        return PARK;
      }
      return projection.waitsForRoom() ? WAIT : STOP;
    }
  }

  /**
   * After the log or the store has failed: {@link #RETRY} from the checkpoint, or {@link #STOP}.
   */
  static AfterFailure ofLogOrStore(RuntimeException failure) {
    boolean lasts =
        failure instanceof LogIdentityMismatchException
            || failure instanceof OutOfRangeException
            || failure instanceof EventsGoneException
            || failure instanceof InvalidArgumentException
            || failure instanceof LogNotFoundException
            || failure instanceof PermissionDeniedException
            || failure instanceof UnauthenticatedException
            || failure instanceof UnimplementedException
            || failure instanceof ClientClosedException;
    return lasts ? STOP : RETRY;
  }
}
