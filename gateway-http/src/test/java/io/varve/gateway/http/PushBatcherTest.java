package io.varve.gateway.http;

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
  private final List<Runnable> waits = new ArrayList<>();
  private final PushBatcher waves = new PushBatcher(waits::add);
  private final List<CompletableFuture<Integer>> sent = new ArrayList<>();
  private final List<CompletableFuture<Integer>> answers = new ArrayList<>();

  @Test
  void aFewAtATimeNeverWait() {
    for (int round = 1; round <= 10; round++) {
      push(PushBatcher.MANY);
      assertThat(sent).hasSize(round * PushBatcher.MANY);
      answerAll();
    }
  }

  @Test
  void aFullWaveGoesAtOnceAndInOrder() {
    push(PushBatcher.MANY + PushBatcher.FULL - 1);
    assertThat(sent).hasSize(PushBatcher.MANY);

    push(1);
    answerAll();
    for (int i = 0; i < answers.size(); i++) {
      assertThat(answers.get(i)).isCompletedWithValue(i);
    }
  }

  @Test
  void aSmallWaveGoesAfterItsOwnWaitAndEndsTheGathering() {
    push(PushBatcher.MANY + PushBatcher.FULL);
    answerAll();
    push(1);
    waits.get(0).run();
    assertThat(sent).hasSize(answers.size() - 1);

    waits.get(1).run();
    push(1);
    assertThat(sent).hasSameSizeAs(answers);
  }

  @Test
  void aCallThatThrowsFailsAloneAndIsNotUnderWay() {
    for (int i = 0; i < PushBatcher.FULL; i++) {
      assertThat(
              waves.send(
                  () -> {
                    throw new IllegalStateException("closed");
                  }))
          .isCompletedExceptionally();
    }
    push(1);
    assertThat(sent).hasSize(1);
  }

  @Test
  void wavesAreExactlyFullAlthoughManyThreadsPush() {
    int threads = 8;
    int each = 1_000 * PushBatcher.FULL;
    AtomicInteger begun = new AtomicInteger();
    PushBatcher neverTimedOut = new PushBatcher(wait -> begun.incrementAndGet());
    IntConsumer push =
        i -> {
          var unused = neverTimedOut.send(CompletableFuture::new);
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
      answers.add(
          waves.send(
              () -> {
                CompletableFuture<Integer> call = new CompletableFuture<>();
                sent.add(call);
                return call;
              }));
    }
  }

  private void answerAll() {
    for (int i = 0; i < sent.size(); i++) {
      sent.get(i).complete(i);
    }
  }
}
