package io.varve.example.orders.billing;

import io.varve.client.Timer;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.example.orders.billing.BillingEvent.Cancelled;

/** Ends a subscription, if it is active. */
@Command
record Cancel(EventSourceId subscription) {
  Effect handle(Decision decision) {
    return decision.load(Subscription.FOLD, subscription).active()
        ? Effect.append(subscription, new Cancelled(), Timer.cancel("renewal"))
        : Effect.none();
  }
}
