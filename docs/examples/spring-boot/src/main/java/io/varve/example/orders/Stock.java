package io.varve.example.orders;

import io.varve.client.aggregates.Aggregate;
import io.varve.client.serialization.DeclaredTag;

/** How much of a product there is. Its events are in the product's source, and in its orders'. */
record Stock(int quantity) {
  static final Aggregate<Stock> FOLD =
      Aggregate.of(StockEvent.class, () -> new Stock(0), Stock::apply);
  static final DeclaredTag<ProductId> PRODUCT =
      DeclaredTag.of(StockEvent.class, "product", ProductId.class);

  Stock apply(StockEvent event) {
    return new Stock(quantity + event.change());
  }
}
