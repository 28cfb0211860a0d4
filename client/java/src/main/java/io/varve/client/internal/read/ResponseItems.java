package io.varve.client.internal.read;

import io.varve.client.SubscriptionItem;
import java.util.List;

/** The items of one response, and how many the consumer has taken. */
final class ResponseItems {
  private final List<? extends SubscriptionItem> items;
  private int next;

  private ResponseItems(List<? extends SubscriptionItem> items) {
    this.items = items;
  }

  static ResponseItems of(List<? extends SubscriptionItem> items) {
    return new ResponseItems(items);
  }

  static ResponseItems of(SubscriptionItem notice) {
    return new ResponseItems(List.of(notice));
  }

  /** An empty chunk, used to wake the consumer. */
  static ResponseItems empty() {
    return new ResponseItems(List.of());
  }

  boolean hasNext() {
    return next < items.size();
  }

  SubscriptionItem next() {
    return items.get(next++);
  }
}
