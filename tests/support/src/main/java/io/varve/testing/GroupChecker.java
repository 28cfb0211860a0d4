package io.varve.testing;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Checks a consumer group's delivery guarantees. Deliveries are ordered by number, so no clock is
 * needed. Thread-safe.
 */
public final class GroupChecker {
  /** Identifies an event. With several logs, {@code source} includes the log's name. */
  public record Item(String source, long version) {}

  /** Keyed by delivery number. */
  private final SortedMap<Long, List<Item>> delivered = new TreeMap<>();

  private final Map<Long, Set<Item>> handled = new HashMap<>();
  private final Set<Long> confirmed = new HashSet<>();

  /** Records that a consumer received an event in a delivery. */
  public synchronized void delivered(long number, Item item) {
    delivered.computeIfAbsent(number, any -> new ArrayList<>()).add(item);
  }

  /** Records that a consumer handled an event; it may still fail before acknowledging it. */
  public synchronized void handled(long number, Item item) {
    handled.computeIfAbsent(number, any -> new HashSet<>()).add(item);
  }

  /** Records that a node confirmed the acknowledgement of a delivery's handled events. */
  public synchronized void confirmed(long number) {
    confirmed.add(number);
  }

  public synchronized long redeliveries() {
    List<Item> all = delivered.values().stream().flatMap(List::stream).toList();
    return (long) all.size() - Set.copyOf(all).size();
  }

  /**
   * Returns the violations; call it once the group is idle. Each begins with its kind: {@code
   * skipped}, {@code overtook}, {@code came back}, {@code twice} or {@code no reaction}.
   *
   * @param matching the group's events, in log order
   * @param reactions the events whose reactions were committed
   */
  public synchronized List<String> findings(List<Item> matching, List<Item> reactions) {
    Map<Item, Item> before = new HashMap<>();
    Map<String, Item> newest = new HashMap<>();
    matching.forEach(item -> before.put(item, newest.put(item.source(), item)));

    List<String> findings = new ArrayList<>();
    Set<Item> everHandled = new HashSet<>();
    Set<Item> durable = new HashSet<>();
    delivered.forEach((number, items) -> {
      for (int i = 0; i < items.size(); i++) {
        Item item = items.get(i);
        Item earlier = before.get(item);
        if (earlier != null
            && !(i == 0 ? everHandled.contains(earlier) : items.get(i - 1).equals(earlier))) {
          findings.add(
              "overtook: delivery "
                  + number
                  + " has "
                  + item
                  + " before "
                  + earlier
                  + " was handled");
        }
        if (durable.contains(item)) {
          findings.add("came back: delivery " + number + " has " + item);
        }
      }
      everHandled.addAll(handled.getOrDefault(number, Set.of()));
      if (confirmed.contains(number)) {
        durable.addAll(handled.getOrDefault(number, Set.of()));
      }
    });

    Map<Item, Long> committed =
        reactions.stream().collect(Collectors.groupingBy(item -> item, Collectors.counting()));
    for (Item item : matching) {
      long times = committed.getOrDefault(item, 0L);
      if (!everHandled.contains(item)) {
        findings.add("skipped: " + item);
      } else if (times != 1) {
        findings.add((times == 0 ? "no reaction: " : "twice: ") + item);
      }
    }
    return findings;
  }
}
