package io.varve.client.localfirst;

import io.varve.client.NewEvent;
import java.util.Optional;
import java.util.UUID;

/** The client id, buffer id, last sequence number and log identity. Store thread only. */
final class BufferIdentity {

  private final BufferStore store;
  private final String clientId;
  private String bufferId;
  private long lastNumber;

  BufferIdentity(BufferStore store, String clientId) {
    this.store = store;
    this.clientId = clientId;
    this.bufferId = store.bufferId();
    this.lastNumber = store.lastNumber();
    store.sentNumber(store.sentNumber());
  }

  String clientId() {
    return clientId;
  }

  String bufferId() {
    return bufferId;
  }

  /** The last assigned sequence number, or 0. */
  long lastNumber() {
    return lastNumber;
  }

  long nextNumber() {
    lastNumber++;
    store.lastNumber(lastNumber);
    return lastNumber;
  }

  /** Switches to a new buffer id, whose sequence numbers start at 1. */
  void renew() {
    bufferId = UUID.randomUUID().toString();
    lastNumber = 0;
    store.bufferId(bufferId);
    store.sentNumber(0);
    store.lastNumber(lastNumber);
  }

  /** The log's identity; empty until a gateway has reported it. */
  Optional<UUID> logIdentity() {
    return store.logIdentity();
  }

  /** Stores the first log identity seen; returns false if a different one is stored. */
  boolean learn(UUID identity) {
    Optional<UUID> known = logIdentity();
    if (known.isEmpty()) {
      store.logIdentity(identity);
      return true;
    }
    return known.get().equals(identity);
  }

  /** Wraps a local event for the overlay. */
  LocalEvent own(NewEvent event, long number) {
    return own(event, bufferId, number);
  }

  /** Wraps a local event that may have been numbered under an earlier buffer id. */
  LocalEvent own(NewEvent event, String bufferId, long number) {
    return new LocalEvent(event, Optional.empty(), clientId, bufferId, number);
  }
}
