package io.varve.example.orders.billing;

import io.varve.client.Timer;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import io.varve.example.orders.billing.BillingEvent.RenewalDue;
import java.time.Instant;
import java.time.ZoneOffset;

/** Bills the next month, unless the customer has cancelled since the timer fired. */
@Command
record Renew(EventSourceId subscription) {
  Effect handle(Decision decision) {
    Subscription current = decision.load(Subscription.FOLD, subscription);
    if (!current.active()) {
      return Effect.none();
    }
    int number = current.invoices() + 1;
    Instant next = current.start().atZone(ZoneOffset.UTC).plusMonths(number).toInstant();
    return Effect.append(
        subscription,
        new Invoiced(number, current.cents()),
        Timer.at(next, "renewal", new RenewalDue()));
  }
}
