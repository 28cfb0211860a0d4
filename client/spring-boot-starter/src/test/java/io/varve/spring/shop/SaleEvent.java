package io.varve.spring.shop;

import io.varve.client.commands.EventType;

/** The events of a customer's source. */
sealed interface SaleEvent {
  @EventType("Sold")
  record Sold(long cents) implements SaleEvent {}

  /** A name of more than ten characters fails when its row is written. */
  @EventType("Named")
  record Named(String name) implements SaleEvent {}

  @EventType("Viewed")
  record Viewed() implements SaleEvent {}
}
