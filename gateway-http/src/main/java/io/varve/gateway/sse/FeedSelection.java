package io.varve.gateway.sse;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.ReadOptions;
import io.varve.client.SubscribeOptions;
import io.varve.gateway.http.Access;
import io.varve.gateway.http.Caller;
import io.varve.gateway.http.PrefixSet;
import io.varve.gateway.http.ProblemException;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The events that a stream selects. Equality ignores the order of names and filter items, so that
 * equivalent streams share a feed.
 */
sealed interface FeedSelection {

  /** The node's limit on items in a subscription filter. */
  int MAX_FILTER_ITEMS = 16;

  boolean includes(Event event);

  /** Returns a subscription to exactly these events, or empty if one cannot express them. */
  Optional<SubscribeOptions.Builder> subscription();

  /** Reads that together give exactly these events. */
  List<ReadOptions.Builder> reads();

  /**
   * Checks that the caller may read the whole selection.
   *
   * @throws ProblemException otherwise
   */
  void requireRead(Caller caller);

  /** Every event. */
  record WholeLog() implements FeedSelection {
    @Override
    public boolean includes(Event event) {
      return true;
    }

    @Override
    public Optional<SubscribeOptions.Builder> subscription() {
      return Optional.of(SubscribeOptions.builder());
    }

    @Override
    public List<ReadOptions.Builder> reads() {
      return List.of(ReadOptions.builder());
    }

    @Override
    public void requireRead(Caller caller) {
      Access.requireReadEverything(caller, "reading the whole log");
    }
  }

  /**
   * Selects by source name and source prefix. Entries that a prefix covers are dropped, so an event
   * matches at most one entry.
   */
  record Sources(SortedSet<String> names, PrefixSet prefixes) implements FeedSelection {
    Sources(SortedSet<String> names) {
      this(names, new PrefixSet(List.of()));
    }

    public Sources {
      SortedSet<String> uncovered = new TreeSet<>(names);
      uncovered.removeIf(prefixes::covers);
      names = Collections.unmodifiableSortedSet(uncovered);
    }

    @Override
    public boolean includes(Event event) {
      return names.contains(event.source()) || prefixes.covers(event.source());
    }

    @Override
    public Optional<SubscribeOptions.Builder> subscription() {
      if (isOneSource()) {
        return Optional.of(SubscribeOptions.builder().source(names.first()));
      }
      List<Filter> filters = filters();
      return filters.size() == 1
          ? Optional.of(SubscribeOptions.builder().filter(filters.get(0)))
          : Optional.empty();
    }

    @Override
    public List<ReadOptions.Builder> reads() {
      if (isOneSource()) {
        return List.of(ReadOptions.builder().source(names.first()));
      }
      return filters().stream().map(filter -> ReadOptions.builder().filter(filter)).toList();
    }

    @Override
    public void requireRead(Caller caller) {
      names.forEach(name -> Access.requireRead(caller, name, "source"));
      prefixes.toList().forEach(prefix -> Access.requireReadPrefix(caller, prefix, "under"));
    }

    private boolean isOneSource() {
      return names.size() == 1 && prefixes.toList().isEmpty();
    }

    /** Filters that together match exactly these events. */
    private List<Filter> filters() {
      return Stream.concat(
              groups(names).map(Sources::anyOf),
              groups(prefixes.toList())
                  .map(group -> new Filter(List.of(), Optional.of(List.of()), group)))
          .toList();
    }

    private static Stream<List<String>> groups(Collection<String> texts) {
      List<String> all = List.copyOf(texts);
      return IntStream.iterate(0, from -> from < all.size(), from -> from + MAX_FILTER_ITEMS)
          .mapToObj(from -> all.subList(from, Math.min(all.size(), from + MAX_FILTER_ITEMS)));
    }

    private static Filter anyOf(List<String> sources) {
      return new Filter(
          sources.stream().map(source -> FilterItem.builder().source(source).build()).toList());
    }
  }

  /** Selects by filter, optionally adding the erasure notices of sources that it could match. */
  record Matching(Filter filter, boolean notices) implements FeedSelection {
    Matching(Filter filter) {
      this(filter, false);
    }

    public Matching {
      filter =
          new Filter(
              filter.anyOf().stream()
                  .map(Matching::canonical)
                  .distinct()
                  .sorted(Comparator.comparing(FilterItem::toString))
                  .toList(),
              filter.exceptTypes().map(types -> types.stream().distinct().sorted().toList()),
              filter.sourcePrefixes().stream().distinct().sorted().toList());
    }

    private static FilterItem canonical(FilterItem item) {
      return new FilterItem(
          item.source(),
          item.sourceType(),
          item.streamType(),
          item.streamId(),
          item.types().stream().distinct().sorted().toList(),
          item.tags().stream().distinct().sorted().toList(),
          List.of());
    }

    @Override
    public boolean includes(Event event) {
      return filter.matches(event)
          || (notices && event.isErasureNotice() && canSelectFrom(event.source()));
    }

    private boolean canSelectFrom(String source) {
      return (filter.sourcePrefixes().isEmpty()
              || filter.sourcePrefixes().stream().anyMatch(source::startsWith))
          && (filter.anyOf().isEmpty()
              || filter.anyOf().stream()
                  .anyMatch(item -> item.source().isEmpty() || item.source().equals(source)));
    }

    @Override
    public Optional<SubscribeOptions.Builder> subscription() {
      return filter.anyOf().size() <= MAX_FILTER_ITEMS
          ? Optional.of(SubscribeOptions.builder().filter(filter))
          : Optional.empty();
    }

    @Override
    public List<ReadOptions.Builder> reads() {
      ReadOptions.Builder read = ReadOptions.builder().filter(filter);
      return List.of(notices ? read.tellErasures() : read);
    }

    @Override
    public void requireRead(Caller caller) {
      Access.requireRead(caller, filter, "filter");
    }
  }
}
