package io.varve.example.orders;

import io.varve.client.commands.Command;
import io.varve.client.commands.Effect;
import io.varve.example.orders.StockEvent.StockReceived;

/** Puts goods in stock. It reads nothing, and so never conflicts. */
@Command
record ReceiveStock(ProductId product, int quantity) {
  Effect handle() {
    return Effect.append(product, new StockReceived(product, quantity));
  }
}
