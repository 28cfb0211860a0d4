package io.varve.example.orders.billing;

import io.varve.client.commands.Commands;
import io.varve.client.commands.EventSourceId;
import io.varve.client.groups.Delivered;
import io.varve.example.orders.billing.BillingEvent.RenewalDue;
import io.varve.spring.GroupHandler;
import org.springframework.stereotype.Component;

/** Bills each month once, in whichever instance receives the timer's event. */
@Component
record Renewals(Commands commands) {
  @GroupHandler("billing")
  void renew(RenewalDue due, Delivered delivered) {
    delivered.execute(commands, new Renew(EventSourceId.of(delivered.event().source())));
  }

  @GroupHandler("billing")
  void ignore(BillingEvent other) {}
}
