package io.varve.client.internal;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.Indexes.Matches;
import io.varve.client.NewEvent;
import io.varve.client.internal.transport.Convert;
import io.varve.proto.v1.MatchFieldsRequest;
import io.varve.proto.v1.MatchFieldsResponse;
import java.time.Instant;
import java.util.BitSet;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;

/** Evaluates a filter on events outside the log: their labels here, their fields on the server. */
final class FieldMatcher {
  static final int BATCH_EVENTS = 4_096;

  /** With the event that exceeds it, a request stays within the message size limit. */
  static final int BATCH_BYTES = 1 << 20;

  private FieldMatcher() {}

  static Matches match(
      Filter filter,
      List<NewEvent> events,
      Function<MatchFieldsRequest.Builder, MatchFieldsResponse> call) {
    List<Event> recorded =
        events.stream().map(event -> event.recordedAt(0, 0, Instant.EPOCH)).toList();
    if (!filter.hasFields()) {
      return new Matches(select(filter, recorded).boxed().toList(), List.of());
    }
    BitSet matching = new BitSet();
    BitSet unindexable = new BitSet();
    for (FilterItem item : filter.anyOf()) {
      int[] candidates =
          select(labelsOf(filter, item), recorded).filter(i -> !matching.get(i)).toArray();
      if (item.fields().isEmpty()) {
        IntStream.of(candidates).forEach(matching::set);
        continue;
      }
      int next = 0;
      while (next < candidates.length) {
        int first = next;
        MatchFieldsRequest.Builder request =
            MatchFieldsRequest.newBuilder().addAllFields(Convert.fields(item.fields()));
        int bytes = 0;
        while (next < candidates.length && next - first < BATCH_EVENTS && bytes < BATCH_BYTES) {
          var event = Convert.event(events.get(candidates[next++]));
          request.addEvents(event);
          bytes += event.getSerializedSize();
        }
        MatchFieldsResponse response = call.apply(request);
        response.getMatchingList().forEach(i -> matching.set(candidates[first + i]));
        response.getUnindexableList().forEach(i -> unindexable.set(candidates[first + i]));
      }
    }
    unindexable.andNot(matching);
    return new Matches(matching.stream().boxed().toList(), unindexable.stream().boxed().toList());
  }

  private static IntStream select(Filter filter, List<Event> events) {
    return IntStream.range(0, events.size()).filter(i -> filter.matches(events.get(i)));
  }

  /** The filter with only this item, without its fields. */
  private static Filter labelsOf(Filter filter, FilterItem item) {
    FilterItem labels =
        new FilterItem(
            item.source(),
            item.sourceType(),
            item.streamType(),
            item.streamId(),
            item.types(),
            item.tags(),
            List.of());
    return new Filter(List.of(labels), filter.exceptTypes(), filter.sourcePrefixes());
  }
}
