package io.varve.client.internal.aggregates;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.aggregates.AggregateState;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StateCacheTest {
  @Test
  void evictsLeastRecentlyUsedState() {
    StateCache<Integer> cache = new StateCache<>(2);
    Optional<UUID> log = Optional.of(UUID.randomUUID());
    for (String source : List.of("a", "b", "c")) {
      cache.put(new StateCache.Entry<>(new AggregateState<>(source, 1, 1, 1), log, 0));
      assertThat(cache.get("a", log)).isPresent();
    }
    assertThat(cache.get("b", log)).isEmpty();
    assertThat(cache.get("c", log)).isPresent();
  }

  @Test
  void cacheKeepsNewerVersionAndMissesOnOtherLogIdentity() {
    StateCache<Integer> cache = new StateCache<>(2);
    Optional<UUID> log = Optional.of(UUID.randomUUID());
    cache.put(new StateCache.Entry<>(new AggregateState<>("a", 2, 2, 2), log, 0));
    cache.put(new StateCache.Entry<>(new AggregateState<>("a", 1, 1, 1), log, 0));
    assertThat(cache.get("a", log).orElseThrow().state().version()).isEqualTo(2);
    assertThat(cache.get("a", Optional.of(UUID.randomUUID()))).isEmpty();
    assertThat(cache.get("a", Optional.empty())).isEmpty();
  }
}
