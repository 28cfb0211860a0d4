package io.varve.example.orders.billing;

import io.varve.client.Event;
import io.varve.example.orders.billing.BillingEvent.Invoiced;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** A row of the invoices' table. Its source and version show which erasures cover it. */
@Entity
class Invoice {
  @Id long position;
  String source = "";
  long version;
  int number;
  long cents;

  Invoice() {}

  Invoice(Invoiced invoiced, Event event) {
    this.position = event.position();
    this.source = event.source();
    this.version = event.version();
    this.number = invoiced.number();
    this.cents = invoiced.cents();
  }
}
