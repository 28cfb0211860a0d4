package io.varve.example.orders.billing;

import io.varve.client.commands.EventTag;
import io.varve.client.commands.EventType;
import java.time.Instant;

/** The events of a subscription. */
public sealed interface BillingEvent {
  /** A customer signed up for a monthly price. */
  @EventType("Subscribed")
  record Subscribed(@EventTag("email") String email, long cents, Instant start)
      implements BillingEvent {}

  /** The next month has begun. */
  @EventType("RenewalDue")
  record RenewalDue() implements BillingEvent {}

  /** A month was billed; the first has the number 1. */
  @EventType("Invoiced")
  record Invoiced(int number, long cents) implements BillingEvent {}

  /** No further month is billed. */
  @EventType("Cancelled")
  record Cancelled() implements BillingEvent {}
}
