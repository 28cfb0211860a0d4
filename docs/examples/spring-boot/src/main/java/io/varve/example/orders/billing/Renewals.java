package io.varve.example.orders.billing;

import io.varve.client.commands.Commands;
import io.varve.client.commands.EventSourceId;
import io.varve.client.groups.Delivered;
import io.varve.example.orders.billing.BillingEvent.Cancelled;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import io.varve.example.orders.billing.BillingEvent.RenewalDue;
import io.varve.example.orders.billing.BillingEvent.Subscribed;
import io.varve.spring.GroupHandler;
import org.springframework.stereotype.Component;

/** Bills each month once, in whichever instance receives the timer's event. */
@Component
record Renewals(Commands commands) {
  @GroupHandler("billing")
  void renew(RenewalDue due, Delivered delivered) {
    delivered.execute(commands, new Renew(EventSourceId.of(delivered.event().source())));
  }

  // The group warns of a known type without a handler, in case one was forgotten.
  @GroupHandler("billing")
  void ignore(Subscribed event) {}

  @GroupHandler("billing")
  void ignore(Invoiced event) {}

  @GroupHandler("billing")
  void ignore(Cancelled event) {}
}
