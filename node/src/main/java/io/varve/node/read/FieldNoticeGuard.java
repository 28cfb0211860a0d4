package io.varve.node.read;

import io.varve.node.wire.ErrorException;
import io.varve.proto.v1.ErrorCode;
import io.varve.statemachine.Notice;
import io.varve.statemachine.StoredEvent;

/**
 * Stops a reader before the notice of a field erasure, if it would take that for the notice of a
 * whole one: its handler may delete all that it has of the source. Not thread-safe.
 */
public final class FieldNoticeGuard {
  private final boolean applies;
  private long stoppedAt;

  /** Creates a guard that lets everything pass unless it {@code applies}. */
  public FieldNoticeGuard(boolean applies) {
    this.applies = applies;
  }

  /** Whether the reader must not get this event. It may still get the earlier ones. */
  public boolean stopsAt(StoredEvent event) {
    boolean stops = applies && Notice.isOfFields(event);
    stoppedAt = stops ? event.position() : stoppedAt;
    return stops;
  }

  public boolean hasStopped() {
    return stoppedAt > 0;
  }

  /** The error with which the reader ends once it has stopped. */
  public ErrorException error() {
    return new ErrorException(
        ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
        "position "
            + stoppedAt
            + " has the notice of a field erasure, which this reader would mistake for the erasure"
            + " of whole events: upgrade its Varve client. A program that calls gRPC itself must"
            + " set knows_field_erasures");
  }
}
