package io.varve.client.projections;

import io.varve.client.serialization.NewerEventException;
import java.util.Optional;

/** A handler could not apply an event, or the database refused to commit what it had done. */
final class HandlerFailure extends Exception {
  private static final long serialVersionUID = 1L;

  /** Instead of an index: the commit of several events was refused, and any may be the cause. */
  static final int ANY_EVENT = -1;

  private final int index;

  HandlerFailure(int index, Throwable cause) {
    super(null, cause);
    this.index = index;
  }

  /** Which event of the batch, or {@link #ANY_EVENT}. */
  int index() {
    return index;
  }

  /**
   * That a newer program has written the event, if that is why: trying again is of no use, and
   * parking its source would leave to people what the newer program does by itself.
   */
  Optional<NewerEventException> newerEvent() {
    return Causes.find(this, NewerEventException.class).filter(newer -> !newer.fromDevice());
  }

  /**
   * Whether it seems to lie with the connection and not with the event. What takes too long now may
   * take too long always, and so does not.
   */
  boolean isTransient() {
    return Causes.isPassing(this) && !Causes.isTimeout(this);
  }
}
