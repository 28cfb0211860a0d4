package bank;

import io.varve.client.commands.EventSourceId;

public record AccountId(String value) implements EventSourceId {
  static final String PREFIX = "account/";

  static AccountId named(String name) {
    return new AccountId(PREFIX + name);
  }
}
