package io.varve.node.scheduling;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;

class JobTest {

  private final ManualClock clock = new ManualClock();
  private final Time time = clock;

  @Test
  void taskChoosesItsDelayAndIsRetriedAfterAnException() {
    List<Long> hours = new CopyOnWriteArrayList<>();
    try (Job job = new Job("test", time)) {
      job.repeat(
          Duration.ofHours(10),
          () -> {
            hours.add(Duration.ofNanos(job.nanoTime()).toHours());
            if (hours.size() == 2) {
              throw new IllegalStateException("seeded");
            }
            return Duration.ofHours(1);
          });

      clock.advance(Duration.ofHours(12));
    }
    assertThat(hours).containsExactly(0L, 1L, 11L, 12L);
  }

  @Test
  void blockedJobDelaysNoOtherAndIsInterruptedByClose() {
    AtomicInteger runs = new AtomicInteger();
    CompletableFuture<Thread> blocked = new CompletableFuture<>();
    try (Job slow = new Job("slow", time);
        Job quick = new Job("quick", time)) {
      slow.every(
          Duration.ofSeconds(1),
          () -> {
            blocked.complete(Thread.currentThread());
            while (!Thread.currentThread().isInterrupted()) {
              LockSupport.park();
            }
          });
      assertThat(blocked.join().getName()).isEqualTo("varve-slow");
      quick.every(Duration.ofSeconds(1), runs::incrementAndGet);

      clock.advance(Duration.ofMinutes(1));
    }
    assertThat(runs).hasValue(61);
    assertThat(blocked.join().isAlive()).isFalse();
  }
}
