package io.varve.gateway.sse;

/**
 * The result of a linearizable read: when it was requested, the log had no event after this
 * position.
 *
 * @param requestedNanos by {@link System#nanoTime}
 */
record ConfirmedHead(long position, long requestedNanos) {

  ConfirmedHead orNewer(ConfirmedHead other) {
    return other.requestedNanos - requestedNanos > 0 ? other : this;
  }
}
