package io.varve.readmodels;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.readmodels.ShopDatabase.Row;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * What a current read model must show: the result of its handlers for the events in log order, as
 * the events were when it applied them, and with each erasure notice in its place.
 */
final class Oracle {
  /** An event, or with the type {@code Erased} a notice. */
  record Entry(long position, String source, String type, String product, long amount) {}

  private final SortedMap<Long, Entry> log = new TreeMap<>();

  /** The positions that were erased or have expired, before or after they were applied. */
  private final Set<Long> removed = new HashSet<>();

  /** By position, the buyers' names that were not erased. Their events are never removed. */
  private final SortedMap<Long, String> buyers = new TreeMap<>();

  void addBuyer(long position, String name) {
    buyers.put(position, name);
  }

  void eraseBuyer(long position) {
    buyers.remove(position);
  }

  /** Throws unless a current read model has exactly these names, by position. */
  void checkBuyers(List<Map.Entry<Long, String>> kept) {
    assertThat(kept).as("wrong tables: erased values").allMatch(buyers.entrySet()::contains);
    assertThat(kept)
        .as("wrong tables: buyers")
        .containsExactlyInAnyOrderElementsOf(buyers.entrySet());
  }

  void add(Entry entry) {
    log.put(entry.position, entry);
  }

  void remove(String source) {
    log.values().stream()
        .filter(entry -> entry.source.equals(source))
        .forEach(entry -> removed.add(entry.position));
  }

  void cutAfter(long position) {
    log.tailMap(position + 1).clear();
    buyers.tailMap(position + 1).clear();
  }

  long lastPosition() {
    return log.lastKey();
  }

  /** Throws unless these are the rows of a read model that has reached the last event. */
  void check(List<Row> rows) {
    List<Row> applied = rows.stream().filter(Row::isApplied).toList();
    List<Long> positions = applied.stream().map(Row::number).toList();
    for (int i = 1; i < positions.size(); i++) {
      assertThat(positions.get(i))
          .as("wrong tables: the position that was applied after %d", positions.get(i - 1))
          .isGreaterThan(positions.get(i - 1));
    }
    Set<Long> missing = new HashSet<>(log.keySet());
    missing.removeAll(removed);
    positions.forEach(missing::remove);
    assertThat(missing.stream().sorted().limit(10))
        .as("wrong tables: events that were not applied")
        .isEmpty();

    Map<String, Long> values = new HashMap<>();
    for (Row row : applied) {
      Entry entry = log.get(row.number());
      if (entry == null || !entry.source.equals(row.source())) {
        throw new AssertionError("wrong tables: the log has no event for " + row);
      }
      switch (entry.type) {
        case "Priced" -> values.put(entry.source, entry.amount);
        case "Ordered" ->
            values.merge(
                entry.source, entry.amount * values.getOrDefault(entry.product, 0L), Long::sum);
        case "Refunded" -> values.merge(entry.source, entry.amount, Long::sum);
        default -> values.remove(entry.source);
      }
    }
    assertThat(
            rows.stream()
                .filter(row -> !row.isApplied())
                .map(row -> Map.entry(row.source(), row.number())))
        .as("wrong tables: prices and totals")
        .containsExactlyInAnyOrderElementsOf(values.entrySet());
  }
}
