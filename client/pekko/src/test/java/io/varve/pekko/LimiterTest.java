package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LimiterTest {
  @Test
  void callsBeyondTheLimitWaitInOrderAndAFailureFreesItsPlace() {
    Limiter limiter = new Limiter(2, Runnable::run);
    Map<Integer, CompletableFuture<Void>> started = new LinkedHashMap<>();
    for (int i = 0; i < 4; i++) {
      int call = i;
      var _ = limiter.run(() -> started.computeIfAbsent(call, key -> new CompletableFuture<>()));
    }
    assertThat(started.keySet()).containsExactly(0, 1);

    started.get(1).completeExceptionally(new IllegalStateException());
    assertThat(started.keySet()).containsExactly(0, 1, 2);
    started.get(0).complete(null);
    assertThat(started.keySet()).containsExactly(0, 1, 2, 3);
  }

  @Test
  void awaitedCallGoesFirstAndRunsOnce() {
    Limiter limiter = new Limiter(1, Runnable::run);
    Map<Integer, CompletableFuture<Void>> started = new LinkedHashMap<>();
    List<CompletableFuture<Void>> awaited =
        Stream.generate(CompletableFuture<Void>::new).limit(4).toList();
    for (int i = 0; i < 4; i++) {
      int call = i;
      var _ =
          limiter.run(
              () -> started.computeIfAbsent(call, key -> new CompletableFuture<>()),
              awaited.get(i));
    }

    awaited.get(0).complete(null);
    awaited.get(3).complete(null);
    for (int call : List.of(0, 3, 1)) {
      started.get(call).complete(null);
    }

    assertThat(started.keySet()).containsExactly(0, 3, 1, 2);
  }
}
