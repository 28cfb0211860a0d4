package io.varve.statemachine.store.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.statemachine.CatalogEntry;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class NameCacheTest {
  @ParameterizedTest
  @ValueSource(longs = 2_000)
  void returnsTheLastValueOrUnknownAndLosesNothingBeforeATrim(long bytes) {
    NameCache cache = new NameCache(bytes);
    SplittableRandom random = new SplittableRandom(bytes);
    Map<List<?>, Long> model = new HashMap<>();
    Set<List<?>> staged = new HashSet<>();
    for (long step = 0; step < 100_000; step++) {
      int log = random.nextBoolean() ? 0 : CatalogEntry.MAX_LOGS;
      int kind = random.nextInt(6);
      String name =
          "é".repeat(random.nextInt(1 + random.nextInt(70)))
              + random.nextInt(1 + random.nextInt(100));
      List<?> key = List.of(log, kind, name);
      NameCache.Entry entry = cache.find(log, kind, name);
      if (!staged.add(key) || entry.get(2) != NameCache.UNKNOWN) {
        assertThat(entry.get(2)).as("%s", key).isEqualTo(model.get(key));
      }
      entry.set(2, step);
      model.put(key, step);
      if (random.nextInt(300) == 0) {
        cache.trim();
        staged.clear();
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 1 << 20, 16 << 20})
  @Tag("integration")
  void returnsTheLastValueOrUnknownAtOtherCapacities(long bytes) {
    returnsTheLastValueOrUnknownAndLosesNothingBeforeATrim(bytes);
  }

  @Test
  void scanEvictsColdNamesButKeepsHotOnes() {
    NameCache cache = new NameCache(1 << 20);
    cache.find(0, 0, "hot").set(0, 7);
    for (int i = 0; i < 100_000; i++) {
      cache.find(0, 0, "order-" + i).set(0, i);
      assertThat(cache.find(0, 0, "hot").get(0)).isEqualTo(7);
      cache.trim();
    }

    assertThat(IntStream.range(0, 100_000).filter(i -> cache.find(0, 0, "order-" + i).get(0) == i))
        .hasSizeBetween(12_000, 18_000)
        .contains(99_999)
        .doesNotContain(0);
  }
}
