package io.varve.client.localfirst;

import io.varve.client.ClientClosedException;
import io.varve.client.RetryPolicy;
import io.varve.client.internal.retry.Backoff;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A thread that repeats a round of work until closed, with exponential backoff after failures. An
 * interrupt restarts the round rather than stopping the thread. Thread-safe.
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
   * Creates a loop without starting it.
   *
   * @param offline whether to pause; call {@link #interrupt} after it changes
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

  /** Aborts the current round or backoff and starts a new round. */
  void interrupt() {
    state.signal().raise();
    thread.interrupt();
  }

  /** Stops the loop; {@link #join} waits for it to exit. */
  void close() {
    closed = true;
    interrupt();
  }

  /** Waits uninterruptibly for the loop to exit. */
  void join() {
    Threads.join(thread);
  }

  private void run() {
    Backoff backoff = new Backoff(retry);
    while (!closed) {
      long seen = state.signal().count();
      try {
        if (offline.getAsBoolean()) {
          state.link(GatewayConnectivity.UNKNOWN);
          state.signal().await(seen);
          continue;
        }
        try {
          round.perform(seen);
          backoff = new Backoff(retry);
        } catch (GatewayException e) {
          state.link(GatewayConnectivity.down(e.problem()));
          pause(backoff.nextNanos(e.retryAfter().toNanos()));
        } catch (ClientClosedException e) {
          return;
        } catch (RuntimeException e) {
          LOG.error("unexpected error in {}", thread.getName(), e);
          state.link(GatewayConnectivity.down(new LocalProblem("INTERNAL", String.valueOf(e))));
          pause(backoff.nextNanos(0));
        }
      } catch (InterruptedException e) {
        // Start the next round.
      }
    }
  }

  /** Ignores the signal: new events are no reason to retry a failing gateway sooner. */
  private void pause(long nanos) throws InterruptedException {
    Thread.sleep(nanos / 1_000_000, (int) (nanos % 1_000_000));
  }

  /** One round of work; returns when the next round should start. */
  @FunctionalInterface
  interface Round {
    void perform(long seen) throws GatewayException, InterruptedException;
  }
}
