package io.varve.client.localfirst;

import io.varve.client.ClientClosedException;
import io.varve.client.RetryPolicy;
import io.varve.client.retry.Backoff;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that does one round of work after the other until it is closed, and waits longer after
 * each failure in a row. An interrupt is not an end: it says that there is something new to look
 * at. Thread-safe.
 */
final class SyncLoop {
  private static final Logger LOG = LoggerFactory.getLogger(SyncLoop.class);

  private final LoopState state;
  private final Round round;
  private final RetryPolicy retry;
  private final BooleanSupplier offline;
  private final Thread thread;
  private volatile boolean closed;

  /**
   * A loop that waits to be started.
   *
   * @param retry how to wait after failures
   * @param offline whether to do nothing for now; {@link #interrupt} after it has changed
   */
  SyncLoop(String name, LoopState state, Round round, RetryPolicy retry, BooleanSupplier offline) {
    this.state = state;
    this.round = round;
    this.retry = retry;
    this.offline = offline;
    this.thread = new Thread(this::run, name);
    thread.setDaemon(true);
  }

  void start() {
    thread.start();
  }

  /** Cuts short whatever is under way: look again. */
  void interrupt() {
    state.signal().raise();
    thread.interrupt();
  }

  /** Ends it; {@link #join} waits for that. */
  void close() {
    closed = true;
    interrupt();
  }

  /** Waits until the loop has ended, whatever interrupts the caller. */
  void join() {
    Threads.join(thread);
  }

  private void run() {
    Backoff backoff = new Backoff(retry);
    while (!closed) {
      long seen = state.signal().count();
      try {
        if (offline.getAsBoolean()) {
          state.link(Link.UNKNOWN);
          state.signal().await(seen);
          continue;
        }
        try {
          round.perform(seen);
          backoff = new Backoff(retry);
        } catch (GatewayException e) {
          state.link(Link.down(e.problem()));
          pause(backoff.nextNanos(e.retryAfter().toNanos()));
        } catch (ClientClosedException e) {
          return;
        } catch (RuntimeException e) {
          LOG.error("a round of {} failed for a reason that nobody expected", thread.getName(), e);
          state.link(Link.down(new LocalProblem("INTERNAL", String.valueOf(e))));
          pause(backoff.nextNanos(0));
        }
      } catch (InterruptedException e) {
        // Look again.
      }
    }
  }

  /** New events to send are no reason to ask a gateway sooner that has just failed. */
  private void pause(long nanos) throws InterruptedException {
    Thread.sleep(nanos / 1_000_000, (int) (nanos % 1_000_000));
  }

  /** One round: returns when there is reason to look again. */
  @FunctionalInterface
  interface Round {
    void perform(long seen) throws GatewayException, InterruptedException;
  }
}
