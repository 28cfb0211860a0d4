package io.varve.example.orders;

import io.varve.client.commands.EventSourceId;

/** The event source of a product. */
public record ProductId(String value) implements EventSourceId {
  private static final String PREFIX = "product/";

  static ProductId named(String name) {
    return new ProductId(PREFIX + name);
  }

  String name() {
    return value.substring(PREFIX.length());
  }
}
