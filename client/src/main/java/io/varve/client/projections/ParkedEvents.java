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

/** Reads parked events from the log; the store holds only their position range. */
final class ParkedEvents {

  /** How many events are read at a time. */
  static final int SLICE = 100;

  private ParkedEvents() {}

  /**
   * Reads the first parked events of a source that match the projection's filter.
   *
   * @param position the position that the serving node must have reached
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
        // The filter has changed since parking and no longer matches this source.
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

  /** Restricts a filter's items to one source. */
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
