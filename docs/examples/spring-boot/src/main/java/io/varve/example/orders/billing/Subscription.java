package io.varve.example.orders.billing;

import io.varve.client.Event;
import io.varve.client.Timer;
import io.varve.client.aggregates.Aggregate;
import io.varve.example.orders.billing.BillingEvent.Cancelled;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import io.varve.example.orders.billing.BillingEvent.RenewalDue;
import io.varve.example.orders.billing.BillingEvent.Subscribed;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;

/** A subscription's state and decisions. */
record Subscription(boolean active, Instant start, long cents, int invoices) {
  static final String PREFIX = "subscription/";
  static final Subscription NONE = new Subscription(false, Instant.EPOCH, 0, 0);

  static final class Fold implements Aggregate<Subscription> {
    @Override
    public Subscription initial() {
      return NONE;
    }

    @Override
    public Subscription apply(Subscription was, Object event) {
      if (event instanceof Subscribed subscribed) {
        return new Subscription(true, subscribed.start(), subscribed.cents(), 0);
      }
      if (event instanceof Invoiced invoiced) {
        return new Subscription(was.active, was.start, was.cents, invoiced.number());
      }
      return event instanceof Cancelled ? NONE : was;
    }

    /** An erased customer is no longer billed. */
    @Override
    public Subscription applyGone(Subscription was, Event gone) {
      return NONE;
    }
  }

  /** The customer may have cancelled since the timer fired. */
  List<Object> renew() {
    Instant next = start.atZone(ZoneOffset.UTC).plusMonths(invoices + 1).toInstant();
    return active
        ? List.of(new Invoiced(invoices + 1, cents), Timer.at(next, "renewal", new RenewalDue()))
        : List.of();
  }

  List<Object> cancel() {
    return active ? List.of(new Cancelled(), Timer.cancel("renewal")) : List.of();
  }
}
