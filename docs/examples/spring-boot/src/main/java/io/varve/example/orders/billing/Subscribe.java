package io.varve.example.orders.billing;

import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.commands.Command;
import io.varve.client.commands.Decision;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.Rejection;
import io.varve.example.orders.billing.BillingEvent.RenewalDue;
import io.varve.example.orders.billing.BillingEvent.Subscribed;
import java.time.Instant;
import java.util.List;

/** Starts a subscription, unless its id or email address has been used. */
@Command
record Subscribe(EventSourceId subscription, String email, long cents, Instant start) {
  record AlreadySubscribed() implements Rejection {}

  Object handle(Decision decision) {
    // Without the type, any expired event of the log might have had this tag.
    FilterItem sameEmail = FilterItem.builder().types("Subscribed").tags("email:" + email).build();
    return decision.exists(subscription) || !decision.events(Filter.anyOf(sameEmail)).isEmpty()
        ? new AlreadySubscribed()
        : List.of(new Subscribed(email, cents, start), new RenewalDue());
  }
}
