package io.varve.node.routing;

import java.time.Duration;

/** The clock and timer for routing, replaceable in simulations. Thread-safe. */
public interface RoutingClock extends AutoCloseable {

  static RoutingClock system() {
    return new SystemClock();
  }

  /** Now, on the scale of the appends' deadlines. */
  long nanoTime();

  /** Runs a task once, after a pause; never once this is closed. The task must be short. */
  void after(Duration pause, Runnable task);

  @Override
  void close();
}
