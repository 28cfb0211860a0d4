package io.varve.gateway.endpoints;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PushBatcherTest {
  private final List<Runnable> lingerTimers = new ArrayList<>();
  private final PushBatcher batcher = new PushBatcher(lingerTimers::add);
  private final List<CompletableFuture<Integer>> sent = new ArrayList<>();
  private final List<CompletableFuture<Integer>> results = new ArrayList<>();

  @Test
  void pushesAreSentImmediatelyAtLowConcurrency() {
    for (int round = 1; round <= 10; round++) {
      push(PushBatcher.MANY);
      assertThat(sent).hasSize(round * PushBatcher.MANY);
      completeAll();
    }
  }

  @Test
  void fullBatchFlushesImmediatelyInOrder() {
    push(PushBatcher.MANY + PushBatcher.FULL - 1);
    assertThat(sent).hasSize(PushBatcher.MANY);

    push(1);
    completeAll();
    for (int i = 0; i < results.size(); i++) {
      assertThat(results.get(i)).isCompletedWithValue(i);
    }
  }

  @Test
  void partialBatchFlushesAfterLingerAndStopsBatching() {
    push(PushBatcher.MANY + PushBatcher.FULL);
    completeAll();
    push(1);
    lingerTimers.get(0).run();
    assertThat(sent).hasSize(results.size() - 1);

    lingerTimers.get(1).run();
    push(1);
    assertThat(sent).hasSameSizeAs(results);
  }

  @Test
  void throwingCallFailsAndDoesNotCountAsInFlight() {
    for (int i = 0; i < PushBatcher.FULL; i++) {
      assertThat(
              batcher.send(() -> {
                throw new IllegalStateException("closed");
              }))
          .isCompletedExceptionally();
    }
    push(1);
    assertThat(sent).hasSize(1);
  }

  @Test
  void batchesAreExactlyFullUnderConcurrentPushes() {
    int threads = 8;
    int each = 1_000 * PushBatcher.FULL;
    AtomicInteger begun = new AtomicInteger();
    PushBatcher neverTimedOut = new PushBatcher(wait -> begun.incrementAndGet());
    IntConsumer push =
        i -> {
          var _ = neverTimedOut.send(CompletableFuture::new);
        };
    IntStream.range(0, PushBatcher.MANY).forEach(push);

    Stream.generate(() -> CompletableFuture.runAsync(() -> IntStream.range(0, each).forEach(push)))
        .limit(threads)
        .toList()
        .forEach(CompletableFuture::join);

    assertThat(begun).hasValue(threads * each / PushBatcher.FULL);
  }

  private void push(int count) {
    for (int i = 0; i < count; i++) {
      results.add(
          batcher.send(() -> {
            CompletableFuture<Integer> call = new CompletableFuture<>();
            sent.add(call);
            return call;
          }));
    }
  }

  private void completeAll() {
    for (int i = 0; i < sent.size(); i++) {
      sent.get(i).complete(i);
    }
  }
}
