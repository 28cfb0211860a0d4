package io.varve.gateway.sse;

import io.varve.client.Event;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A feed's live streams, indexed for fan-out. Sources and prefixes are hash lookups, and each
 * distinct filter is evaluated once per event. Not thread-safe.
 */
final class FeedMembers {
  private final FeedSelection ofFeed;
  private final Set<ClientStream> all = new LinkedHashSet<>();
  private final Set<ClientStream> takeEverything = new LinkedHashSet<>();
  private final Map<String, Set<ClientStream>> bySource = new HashMap<>();
  private final Map<Integer, Map<String, Set<ClientStream>>> byPrefixOfLength = new HashMap<>();
  private final Map<FeedSelection, Set<ClientStream>> byFilter = new HashMap<>();

  /**
   * @param ofFeed the feed's selection; streams with the same selection need no filtering
   */
  FeedMembers(FeedSelection ofFeed) {
    this.ofFeed = ofFeed;
  }

  void add(ClientStream stream) {
    if (!all.add(stream)) {
      return;
    }
    FeedSelection selection = stream.selection();
    if (selection.equals(ofFeed)) {
      takeEverything.add(stream);
    } else if (selection instanceof FeedSelection.Sources sources) {
      for (String name : sources.names()) {
        bySource.computeIfAbsent(name, none -> new LinkedHashSet<>()).add(stream);
      }
      for (String prefix : sources.prefixes().toList()) {
        byPrefixOfLength
            .computeIfAbsent(prefix.length(), none -> new HashMap<>())
            .computeIfAbsent(prefix, none -> new LinkedHashSet<>())
            .add(stream);
      }
    } else {
      byFilter.computeIfAbsent(selection, none -> new LinkedHashSet<>()).add(stream);
    }
  }

  void remove(ClientStream stream) {
    if (!all.remove(stream)) {
      return;
    }
    FeedSelection selection = stream.selection();
    if (selection.equals(ofFeed)) {
      takeEverything.remove(stream);
    } else if (selection instanceof FeedSelection.Sources sources) {
      for (String name : sources.names()) {
        removeFrom(bySource, name, stream);
      }
      for (String prefix : sources.prefixes().toList()) {
        byPrefixOfLength.computeIfPresent(
            prefix.length(),
            (length, byPrefix) -> {
              removeFrom(byPrefix, prefix, stream);
              return byPrefix.isEmpty() ? null : byPrefix;
            });
      }
    } else {
      removeFrom(byFilter, selection, stream);
    }
  }

  /** Offers an event to the matching streams and removes those that decline it. */
  void offer(Event event, Supplier<Frame> frame) {
    List<ClientStream> full = new ArrayList<>(0);
    offer(takeEverything, frame, full);
    offer(bySource.getOrDefault(event.source(), Set.of()), frame, full);
    byPrefixOfLength.forEach((length, byPrefix) -> {
      if (length <= event.source().length()) {
        offer(byPrefix.getOrDefault(event.source().substring(0, length), Set.of()), frame, full);
      }
    });
    byFilter.forEach((selection, streams) -> {
      if (selection.includes(event)) {
        offer(streams, frame, full);
      }
    });
    full.forEach(this::remove);
  }

  /** Calls {@code keep} on every stream and removes those for which it returns false. */
  void retainIf(Predicate<ClientStream> keep) {
    List<ClientStream> gone = new ArrayList<>(0);
    for (ClientStream stream : all) {
      if (!keep.test(stream)) {
        gone.add(stream);
      }
    }
    gone.forEach(this::remove);
  }

  /** Removes and returns all streams. */
  List<ClientStream> dismiss() {
    List<ClientStream> dismissed = List.copyOf(all);
    all.clear();
    takeEverything.clear();
    bySource.clear();
    byPrefixOfLength.clear();
    byFilter.clear();
    return dismissed;
  }

  private static void offer(
      Set<ClientStream> streams, Supplier<Frame> frame, List<ClientStream> full) {
    for (ClientStream stream : streams) {
      if (!stream.offer(frame.get())) {
        full.add(stream);
      }
    }
  }

  private static <K> void removeFrom(Map<K, Set<ClientStream>> index, K key, ClientStream stream) {
    Set<ClientStream> streams = index.get(key);
    if (streams != null && streams.remove(stream) && streams.isEmpty()) {
      index.remove(key);
    }
  }
}
