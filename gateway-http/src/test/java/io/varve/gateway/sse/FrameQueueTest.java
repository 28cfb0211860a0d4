package io.varve.gateway.sse;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class FrameQueueTest {
  private final StreamMemory memory = new StreamMemory(1 << 20, 1 << 20);
  private final FrameQueue queue = new FrameQueue(memory);

  private static Frame event(int position, int bytes) {
    return Frame.of(Events.event(position, "a", "T", "\"" + "x".repeat(bytes) + "\""));
  }

  @Test
  void onlyOneChunkIsInFlight() {
    Frame first = event(1, 40_000);
    Frame second = event(2, 40_000);
    queue.add(first);
    queue.add(second);

    assertThat(queue.take()).containsExactly(first);
    assertThat(queue.take()).isEmpty();
    assertThat(queue.bytes()).isEqualTo(first.size() + second.size());
    queue.taken();
    assertThat(queue.take()).containsExactly(second);
    assertThat(queue.hasWaiting()).isFalse();
    assertThat(queue.isEmpty()).isFalse();
    queue.taken();
    assertThat(queue.isEmpty()).isTrue();
  }

  @Test
  void smallFramesAreBatchedAndLargeFrameIsSentAlone() {
    List<Frame> small = List.of(event(1, 10), event(2, 10));
    Frame large = event(3, 100_000);
    small.forEach(queue::add);
    queue.add(large);

    List<Frame> chunk = queue.take();
    assertThat(chunk).isEqualTo(small);
    assertThat(FrameQueue.joined(chunk).toStringUtf8())
        .isEqualTo(small.get(0).data().toStringUtf8() + small.get(1).data().toStringUtf8());
    queue.taken();
    assertThat(queue.take()).containsExactly(large);
  }

  @Test
  void framesCountAgainstMemoryUntilConsumedOrCleared() {
    Frame frame = event(1, 1_000);
    queue.add(frame);
    assertThat(queue.take()).hasSize(1);
    queue.add(frame);
    assertThat(memory.bytes()).isEqualTo(2L * frame.size());

    queue.clear();
    assertThat(memory.bytes()).isEqualTo(frame.size());
    queue.taken();
    assertThat(memory.bytes()).isZero();
  }

  @Test
  void queueIsStalledOnlyWhileChunkIsUnconsumed() {
    long later = System.nanoTime() + Duration.ofMinutes(1).toNanos();
    assertThat(queue.stalledNanos(later)).isZero();
    assertThat(queue.isSilent(Duration.ofSeconds(50), later)).isTrue();

    queue.add(event(1, 10));
    assertThat(queue.stalledNanos(later)).isZero();
    assertThat(queue.take()).hasSize(1);
    assertThat(queue.stalledNanos(later)).isGreaterThan(Duration.ofSeconds(50).toNanos());
    assertThat(queue.isSilent(Duration.ofSeconds(50), later)).isFalse();
  }
}
