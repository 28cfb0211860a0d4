package io.varve.spring.shop;

import io.varve.client.commands.Command;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;

/** Appends any event to a customer's source. */
@Command
record Append(String customer, SaleEvent event) {
  Effect handle() {
    return Effect.append(EventSourceId.of("customer/" + customer), event);
  }
}
