package io.varve.gateway.sse;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.ReadOptions;
import io.varve.client.SubscribeOptions;
import io.varve.gateway.web.Access;
import io.varve.gateway.web.Caller;
import io.varve.gateway.web.ProblemException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What a stream is about. Two that select the same by the same words are equal, whatever the order
 * they were named in, so that their streams share what is upstream.
 */
sealed interface Selection {

  /** What the log takes as items of one filter. */
  int MAX_FILTER_ITEMS = 16;

  /** Whether an event is one of them. */
  boolean includes(Event event);

  /** A subscription of exactly these events; empty when one subscription cannot name them. */
  Optional<SubscribeOptions.Builder> subscription();

  /** Reads that together give exactly these events. */
  List<ReadOptions.Builder> reads();

  /**
   * Passes if the caller may read all of this.
   *
   * @throws ProblemException if not
   */
  void requireRead(Caller caller);

  /** Every event. */
  record WholeLog() implements Selection {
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
      Access.requireReadEverything(caller, "to read the whole log");
    }
  }

  /** Those of some sources. */
  record Sources(SortedSet<String> names) implements Selection {
    public Sources {
      names = Collections.unmodifiableSortedSet(new TreeSet<>(names));
    }

    @Override
    public boolean includes(Event event) {
      return names.contains(event.source());
    }

    @Override
    public Optional<SubscribeOptions.Builder> subscription() {
      if (names.size() == 1) {
        return Optional.of(SubscribeOptions.builder().source(names.first()));
      }
      return names.size() <= MAX_FILTER_ITEMS
          ? Optional.of(SubscribeOptions.builder().filter(anyOf(List.copyOf(names))))
          : Optional.empty();
    }

    @Override
    public List<ReadOptions.Builder> reads() {
      if (names.size() == 1) {
        return List.of(ReadOptions.builder().source(names.first()));
      }
      List<String> all = List.copyOf(names);
      List<ReadOptions.Builder> reads = new ArrayList<>();
      for (int from = 0; from < all.size(); from += MAX_FILTER_ITEMS) {
        int to = Math.min(all.size(), from + MAX_FILTER_ITEMS);
        reads.add(ReadOptions.builder().filter(anyOf(all.subList(from, to))));
      }
      return reads;
    }

    @Override
    public void requireRead(Caller caller) {
      for (String name : names) {
        Access.requireRead(caller, name, "source");
      }
    }

    private static Filter anyOf(List<String> sources) {
      return new Filter(
          sources.stream().map(source -> FilterItem.builder().source(source).build()).toList());
    }
  }

  /**
   * Those that a filter matches, and perhaps the notices of erasures in the sources that it can
   * select from.
   */
  record Matching(Filter filter, boolean notices) implements Selection {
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
          item.tags().stream().distinct().sorted().toList());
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
