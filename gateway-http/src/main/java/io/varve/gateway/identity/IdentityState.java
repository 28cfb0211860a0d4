package io.varve.gateway.identity;

import io.varve.client.Event;
import io.varve.client.LatestPage;

/** The current state of one key in the identity records. Immutable. */
sealed interface IdentityState {

  /** The key has no record. */
  enum Nothing implements IdentityState {
    INSTANCE
  }

  record Client(ClientRecord record) implements IdentityState {}

  record RevokedToken(TokenRevocation revocation) implements IdentityState {}

  record RevokedUser() implements IdentityState {}

  /** A malformed record, which denies access. */
  record Unreadable(String why) implements IdentityState {}

  /** Decodes the result of a single-key lookup. */
  static IdentityState of(String key, LatestPage page) {
    return page.events().stream()
        .filter(event -> event.key().equals(key))
        .findFirst()
        .map(IdentityState::of)
        .orElse(Nothing.INSTANCE);
  }

  static IdentityState of(Event event) {
    if (event.tombstone()) {
      return Nothing.INSTANCE;
    }
    try {
      if (event.key().startsWith(IdentityRecords.CLIENT_PREFIX)) {
        return new Client(IdentityRecords.client(event));
      }
      if (event.key().startsWith(IdentityRecords.USER_PREFIX)) {
        return new RevokedUser();
      }
      if (event.key().startsWith(IdentityRecords.TOKEN_PREFIX)) {
        return new RevokedToken(IdentityRecords.tokenRevocation(event));
      }
      return new Unreadable(
          "the event at position " + event.position() + " has an unrecognized key");
    } catch (IdentityFormatException e) {
      return new Unreadable(String.valueOf(e.getMessage()));
    }
  }
}
