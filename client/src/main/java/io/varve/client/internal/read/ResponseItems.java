package io.varve.client.internal.read;

import io.varve.client.SubscriptionItem;
import io.varve.client.internal.transport.Convert;
import io.varve.proto.v1.RecordedEvent;
import java.util.List;

/** One response, whose items the consumer converts lazily. */
final class ResponseItems {

  private final List<RecordedEvent> events;
  private final List<? extends SubscriptionItem> items;
  private int next;

  private ResponseItems(List<RecordedEvent> events, List<? extends SubscriptionItem> items) {
    this.events = events;
    this.items = items;
  }

  static ResponseItems of(List<RecordedEvent> events) {
    return new ResponseItems(events, List.of());
  }

  /** Wraps items that are already converted. */
  static ResponseItems ofItems(List<? extends SubscriptionItem> items) {
    return new ResponseItems(List.of(), items);
  }

  static ResponseItems of(SubscriptionItem notice) {
    return new ResponseItems(List.of(), List.of(notice));
  }

  /** An empty chunk, used to wake the consumer. */
  static ResponseItems empty() {
    return new ResponseItems(List.of(), List.of());
  }

  boolean hasNext() {
    return next < events.size() + items.size();
  }

  SubscriptionItem next() {
    int index = next++;
    return index < events.size()
        ? Convert.event(events.get(index))
        : items.get(index - events.size());
  }
}
