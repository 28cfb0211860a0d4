package io.varve.client.localfirst;

import io.varve.client.NewEvent;
import java.util.Optional;
import java.util.UUID;

/**
 * Who the buffer is, and which log it belongs to: the client id, the buffer id, the newest number
 * that was given under it, and the log's identity. For the store thread only.
 */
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

  /** The newest number that was given; 0 = none yet. */
  long lastNumber() {
    return lastNumber;
  }

  /** Gives the next number. */
  long nextNumber() {
    lastNumber++;
    store.lastNumber(lastNumber);
    return lastNumber;
  }

  /** Goes on under a new buffer id, whose numbers begin with 1. */
  void renew() {
    bufferId = UUID.randomUUID().toString();
    lastNumber = 0;
    store.bufferId(bufferId);
    store.sentNumber(0);
    store.lastNumber(lastNumber);
  }

  /** The log's identity; empty until one was heard of. */
  Optional<UUID> logIdentity() {
    return store.logIdentity();
  }

  /** Remembers the first identity that is heard of. False: it is another one. */
  boolean learn(UUID identity) {
    Optional<UUID> known = logIdentity();
    if (known.isEmpty()) {
      store.logIdentity(identity);
      return true;
    }
    return known.get().equals(identity);
  }

  /** An event of this buffer as it shows before it comes back from the log. */
  LocalEvent own(NewEvent event, long number) {
    return own(event, bufferId, number);
  }

  /** The same for one that was numbered under an earlier buffer id. */
  LocalEvent own(NewEvent event, String bufferId, long number) {
    return new LocalEvent(event, Optional.empty(), clientId, bufferId, number);
  }
}
