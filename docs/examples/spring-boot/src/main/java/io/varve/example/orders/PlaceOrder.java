package io.varve.example.orders;

import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.Rejection;
import io.varve.example.orders.StockEvent.OrderPlaced;

/**
 * Places an order, if there is enough of the product. It commits only if the order's source and the
 * product's stock are unchanged, so of two orders for the last item one is rejected, whichever
 * instances they go through.
 */
@Command
record PlaceOrder(OrderId order, ProductId product, int quantity) {
  record OrderExists(OrderId order) implements Rejection {}

  record OutOfStock(ProductId product, int left) implements Rejection {}

  Effect handle(Decision decision) {
    if (decision.exists(order)) {
      return Effect.reject(new OrderExists(order));
    }
    int left = decision.load(Stock.FOLD, Stock.PRODUCT.filter(product)).quantity();
    return left < quantity
        ? Effect.reject(new OutOfStock(product, left))
        : Effect.append(order, new OrderPlaced(order, product, quantity));
  }
}
