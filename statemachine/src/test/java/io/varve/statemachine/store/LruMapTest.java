package io.varve.statemachine.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LruMapTest {
  private final LruMap<String, LruMap.Value> map = new LruMap<>(2);

  private void put(String... keys) {
    for (String key : keys) {
      map.put(key, new LruMap.Value());
    }
  }

  @Test
  void forgetsWhatWasNotUsedWhenTold() {
    put("a", "b", "c");

    assertThat(map.get("a")).as("used, and nothing forgotten yet").isNotNull();
    assertThat(map.size()).isEqualTo(3);
    map.trim();

    assertThat(map.size()).isEqualTo(2);
    assertThat(map.get("a")).isNotNull();
    assertThat(map.get("b")).isNull();
    assertThat(map.get("c")).isNotNull();
  }

  @Test
  void forgetsTheOldestIfAllWereUsed() {
    put("a", "b", "c");
    Stream.of("c", "b", "a").forEach(map::get);

    map.trim();

    assertThat(map.size()).isEqualTo(2);
    assertThat(map.get("a")).isNull();
  }
}
