package bank;

import io.varve.client.commands.EventType;
import io.varve.client.serialization.EventTypes;

public sealed interface AccountEvent {
  // Registering a sealed type registers all its classes.
  EventTypes TYPES = EventTypes.of(AccountEvent.class);

  @EventType("MoneyDeposited")
  record MoneyDeposited(AccountId account, long amount) implements AccountEvent {}

  @EventType("MoneyWithdrawn")
  record MoneyWithdrawn(AccountId account, long amount) implements AccountEvent {}

  @EventType("BonusPaid")
  record BonusPaid(AccountId account, long amount) implements AccountEvent {}
}
