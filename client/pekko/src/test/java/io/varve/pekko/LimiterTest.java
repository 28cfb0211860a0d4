package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class LimiterTest {
  @Test
  void callsBeyondTheLimitWaitInOrderAndAFailureFreesItsPlace() {
    Limiter limiter = new Limiter(2, Runnable::run);
    Map<Integer, CompletableFuture<Void>> started = new LinkedHashMap<>();
    for (int i = 0; i < 4; i++) {
      int call = i;
      var unused =
          limiter.run(() -> started.computeIfAbsent(call, key -> new CompletableFuture<>()));
    }
    assertThat(started.keySet()).containsExactly(0, 1);

    started.get(1).completeExceptionally(new IllegalStateException());
    assertThat(started.keySet()).containsExactly(0, 1, 2);
    started.get(0).complete(null);
    assertThat(started.keySet()).containsExactly(0, 1, 2, 3);
  }
}
