package io.varve.node.raft;

import io.varve.node.scheduling.Time;
import java.time.Duration;
import java.util.Iterator;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.apache.ratis.util.Timestamp;

/**
 * Paces InstallSnapshot requests by the follower's replies, and aborts once the stream fails.
 *
 * <p>Ratis's own window (twice {@link #WINDOW}) ignores a failed stream: it waits for the timeout
 * and sends the follower nothing meanwhile. So the appender should block here instead.
 *
 * <p>Only the time of the last reply is known, and one reply releases up to {@code WINDOW}
 * requests. If the follower keeps up, at most {@code WINDOW} are outstanding. Each reply that
 * arrives after both open requests were sent adds one, so a much slower follower can still fill
 * Ratis's window, and a failure is then detected late.
 */
final class PacedRequests<T> implements Iterator<T> {

  /** How many requests may be sent after the newest that was certainly answered. */
  static final int WINDOW = 2;

  private static final long POLL_MILLIS = 2;

  private final Iterator<T> requests;
  private final Supplier<Timestamp> lastAnswer;
  private final BooleanSupplier failed;
  private final Duration timeout;
  private final Timestamp[] sent = new Timestamp[WINDOW];
  private long count;

  /**
   * @param lastAnswer the time of the follower's last reply
   * @param failed whether the stream has failed since the last call
   * @param timeout how long to wait for a reply
   */
  PacedRequests(
      Iterator<T> requests,
      Supplier<Timestamp> lastAnswer,
      BooleanSupplier failed,
      Duration timeout) {
    this.requests = requests;
    this.lastAnswer = lastAnswer;
    this.failed = failed;
    this.timeout = timeout;
  }

  @Override
  public boolean hasNext() {
    return requests.hasNext();
  }

  /**
   * @throws IllegalStateException if the installation has failed
   */
  @Override
  public T next() {
    int slot = (int) (count % WINDOW);
    if (count >= WINDOW) {
      awaitAnswerSince(sent[slot]);
    }
    T request = requests.next();
    sent[slot] = Timestamp.currentTime();
    count++;
    return request;
  }

  private void awaitAnswerSince(Timestamp time) {
    long deadline = Time.SYSTEM.nanoTime() + timeout.toNanos();
    while (lastAnswer.get().compareTo(time) < 0) {
      if (failed.getAsBoolean()) {
        throw new IllegalStateException("the follower's stream has failed");
      }
      if (Time.SYSTEM.nanoTime() - deadline > 0) {
        throw new IllegalStateException("the follower has not answered for " + timeout);
      }
      try {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted", e);
      }
    }
  }
}
