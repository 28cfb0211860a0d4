package io.varve.example.orders.billing;

import io.varve.client.aggregates.Aggregate;
import io.varve.example.orders.billing.BillingEvent.Cancelled;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import io.varve.example.orders.billing.BillingEvent.Subscribed;
import java.time.Instant;

/** A subscription's state. */
record Subscription(boolean active, Instant start, long cents, int invoices) {
  static final String PREFIX = "subscription/";
  static final Subscription NONE = new Subscription(false, Instant.EPOCH, 0, 0);

  /** An erased customer is no longer billed. */
  static final Aggregate<Subscription> FOLD =
      Aggregate.of(BillingEvent.class, () -> NONE, Subscription::apply).onErased(was -> NONE);

  Subscription apply(BillingEvent event) {
    if (event instanceof Subscribed subscribed) {
      return new Subscription(true, subscribed.start(), subscribed.cents(), 0);
    }
    if (event instanceof Invoiced invoiced) {
      return new Subscription(active, start, cents, invoiced.number());
    }
    return event instanceof Cancelled ? NONE : this;
  }
}
