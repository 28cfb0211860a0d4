package io.varve.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class PushWavesTest {
  private final List<Runnable> waits = new ArrayList<>();
  private final PushWaves waves = new PushWaves(waits::add);
  private final List<CompletableFuture<Integer>> sent = new ArrayList<>();
  private final List<CompletableFuture<Integer>> answers = new ArrayList<>();

  @Test
  void aFewAtATimeNeverWait() {
    for (int round = 1; round <= 10; round++) {
      push(PushWaves.MANY);
      assertThat(sent).hasSize(round * PushWaves.MANY);
      answerAll();
    }
  }

  @Test
  void aFullWaveGoesAtOnceAndInOrder() {
    push(PushWaves.MANY + PushWaves.FULL - 1);
    assertThat(sent).hasSize(PushWaves.MANY);

    push(1);
    answerAll();
    for (int i = 0; i < answers.size(); i++) {
      assertThat(answers.get(i)).isCompletedWithValue(i);
    }
  }

  @Test
  void aSmallWaveGoesAfterItsOwnWaitAndEndsTheGathering() {
    push(PushWaves.MANY + PushWaves.FULL);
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
    for (int i = 0; i < PushWaves.FULL; i++) {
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
