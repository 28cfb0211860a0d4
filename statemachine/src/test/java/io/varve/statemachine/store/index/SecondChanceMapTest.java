package io.varve.statemachine.store.index;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SecondChanceMapTest {
  private final SecondChanceMap<String, SecondChanceMap.Value> map = new SecondChanceMap<>(2);

  private void put(String... keys) {
    for (String key : keys) {
      map.put(key, new SecondChanceMap.Value());
    }
  }

  @Test
  void trimEvictsOldestUnusedEntry() {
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
  void trimEvictsOldestEntryIfAllWereUsed() {
    put("a", "b", "c");
    Stream.of("c", "b", "a").forEach(map::get);

    map.trim();

    assertThat(map.size()).isEqualTo(2);
    assertThat(map.get("a")).isNull();
  }
}
