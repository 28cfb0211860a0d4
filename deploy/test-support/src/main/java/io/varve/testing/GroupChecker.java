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
 * Finds where a consumer group has broken a promise. It needs no clock: the numbers of deliveries
 * order them. Thread-safe.
 */
public final class GroupChecker {
  /** An event; its source's name has the log's in it where there are several. */
  public record Item(String source, long version) {}

  /** By number. */
  private final SortedMap<Long, List<Item>> delivered = new TreeMap<>();

  private final Map<Long, Set<Item>> handled = new HashMap<>();
  private final Set<Long> confirmed = new HashSet<>();

  /** A consumer has been given an event in a delivery. */
  public synchronized void delivered(long number, Item item) {
    delivered.computeIfAbsent(number, any -> new ArrayList<>()).add(item);
  }

  /** It has handled the event, and acknowledges it if it gets so far. */
  public synchronized void handled(long number, Item item) {
    handled.computeIfAbsent(number, any -> new HashSet<>()).add(item);
  }

  /** A node has confirmed the answer that acknowledges what was handled of a delivery. */
  public synchronized void confirmed(long number) {
    confirmed.add(number);
  }

  /** How many times an event was delivered that had been delivered before. */
  public synchronized long redeliveries() {
    List<Item> all = delivered.values().stream().flatMap(List::stream).toList();
    return (long) all.size() - Set.copyOf(all).size();
  }

  /**
   * What is wrong, once the group is idle. Each finding begins with its kind: {@code skipped},
   * {@code overtook}, {@code came back}, {@code twice} or {@code no reaction}.
   *
   * @param matching the group's events, in the order of their log
   * @param reactions the events to which reactions have landed
   */
  public synchronized List<String> findings(List<Item> matching, List<Item> reactions) {
    Map<Item, Item> before = new HashMap<>();
    Map<String, Item> newest = new HashMap<>();
    matching.forEach(item -> before.put(item, newest.put(item.source(), item)));

    List<String> findings = new ArrayList<>();
    Set<Item> everHandled = new HashSet<>();
    Set<Item> durable = new HashSet<>();
    delivered.forEach(
        (number, items) -> {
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

    Map<Item, Long> landed =
        reactions.stream().collect(Collectors.groupingBy(item -> item, Collectors.counting()));
    for (Item item : matching) {
      long times = landed.getOrDefault(item, 0L);
      if (!everHandled.contains(item)) {
        findings.add("skipped: " + item);
      } else if (times != 1) {
        findings.add((times == 0 ? "no reaction: " : "twice: ") + item);
      }
    }
    return findings;
  }
}
