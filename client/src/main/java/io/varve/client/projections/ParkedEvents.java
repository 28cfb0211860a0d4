package io.varve.client.projections;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads the events of parked sources from the log: the store only knows where they begin. */
final class ParkedEvents {

  /** How many events are read at a time. */
  static final int SLICE = 100;

  private ParkedEvents() {}

  /**
   * The first events of a parked source that a projection's filter matches.
   *
   * @param position up to where the log must have come on the node that answers
   */
  static List<Event> read(
      VarveClient client, Optional<Filter> filter, ParkedSource source, long position) {
    ReadOptions.Builder options =
        ReadOptions.builder()
            .fromPosition(source.firstPosition())
            .limit(SLICE)
            .tellMissing()
            .tellErasures()
            .consistency(ReadConsistency.atLeast(position));
    if (filter.isEmpty()) {
      options.source(source.source());
    } else {
      List<FilterItem> items = itemsOf(filter.get(), source.source());
      if (items.isEmpty()) {
        // The filter was changed since: nothing of this source matches any more.
        return List.of();
      }
      options.filter(new Filter(items, filter.get().exceptTypes(), filter.get().sourcePrefixes()));
    }
    try (EventStream events = client.read(options.build())) {
      List<Event> read = new ArrayList<>();
      for (Event event : events) {
        read.add(event);
      }
      return read;
    }
  }

  /** What a filter matches of one source. */
  private static List<FilterItem> itemsOf(Filter filter, String source) {
    List<FilterItem> alternatives =
        filter.anyOf().isEmpty() ? List.of(FilterItem.builder().build()) : filter.anyOf();
    return alternatives.stream()
        .filter(item -> item.source().isEmpty() || item.source().equals(source))
        .map(
            item ->
                new FilterItem(
                    source,
                    item.sourceType(),
                    item.streamType(),
                    item.streamId(),
                    item.types(),
                    item.tags()))
        .toList();
  }
}
