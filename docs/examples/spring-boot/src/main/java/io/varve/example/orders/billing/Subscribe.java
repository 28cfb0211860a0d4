package io.varve.example.orders.billing;

import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.Rejection;
import io.varve.client.serialization.DeclaredTag;
import io.varve.example.orders.billing.BillingEvent.RenewalDue;
import io.varve.example.orders.billing.BillingEvent.Subscribed;
import java.time.Clock;

/** Starts a subscription, unless its id or email address has been used. */
@Command
record Subscribe(EventSourceId subscription, String email, long cents) {
  static final DeclaredTag<String> EMAIL = DeclaredTag.of(Subscribed.class, "email", String.class);
  static final Aggregate<Boolean> TAKEN =
      Aggregate.of(Subscribed.class, () -> false, (taken, event) -> true);

  record AlreadySubscribed() implements Rejection {}

  Effect handle(Decision decision, Clock clock) {
    return decision.exists(subscription) || decision.load(TAKEN, EMAIL.filter(email))
        ? Effect.reject(new AlreadySubscribed())
        : Effect.append(
            subscription, new Subscribed(email, cents, clock.instant()), new RenewalDue());
  }
}
