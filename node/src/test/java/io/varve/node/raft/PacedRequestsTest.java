package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.testing.Eventually;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.apache.ratis.util.Timestamp;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Snapshot chunks are paced by the follower's acknowledgements. */
@Timeout(60)
class PacedRequestsTest {

  private final AtomicReference<Timestamp> answered =
      new AtomicReference<>(Timestamp.currentTime());
  private final AtomicBoolean failed = new AtomicBoolean();
  private final AtomicInteger sent = new AtomicInteger();

  private PacedRequests<Integer> requests(int count, Duration timeout) {
    List<Integer> chunks = IntStream.range(0, count).boxed().toList();
    return new PacedRequests<>(
        chunks.iterator(), answered::get, () -> failed.getAndSet(false), timeout);
  }

  private CompletableFuture<Void> sendAll(PacedRequests<Integer> requests) {
    return CompletableFuture.runAsync(() -> {
      while (requests.hasNext()) {
        assertThat(requests.next()).isEqualTo(sent.getAndIncrement());
      }
    });
  }

  @Test
  void chunksAreSentInOrderAndAtMostOneWindowPerAck() {
    CompletableFuture<Void> sending = sendAll(requests(50, Duration.ofSeconds(30)));
    for (int answers = 0; !sending.isDone(); answers++) {
      int known = answers;
      Eventually.holds(
          () -> "more than " + sent.get() + " after " + known + " answers",
          () -> sending.isDone() || sent.get() >= Math.min(50, known + PacedRequests.WINDOW));
      assertThat(sent.get()).isLessThanOrEqualTo(PacedRequests.WINDOW * (answers + 1));
      answered.set(Timestamp.currentTime());
    }
    sending.join();
    assertThat(sent).hasValue(50);
  }

  @Test
  void failureAbortsWaitImmediately() {
    CompletableFuture<Void> sending = sendAll(requests(50, Duration.ofMinutes(10)));
    Eventually.holds("the window to be full", () -> sent.get() == PacedRequests.WINDOW);

    failed.set(true);

    assertThatThrownBy(() -> sending.get(30, TimeUnit.SECONDS))
        .hasCauseInstanceOf(IllegalStateException.class)
        .hasMessageContaining("failed");
    assertThat(sent).hasValue(PacedRequests.WINDOW);
  }

  @Test
  void unresponsiveFollowerTimesOut() {
    CompletableFuture<Void> sending = sendAll(requests(50, Duration.ofMillis(50)));

    assertThatThrownBy(() -> sending.get(30, TimeUnit.SECONDS))
        .hasCauseInstanceOf(IllegalStateException.class)
        .hasMessageContaining("not answered");
  }
}
