package io.varve.client.internal.transport;

import com.google.protobuf.ByteString;
import io.varve.client.LogIdentityMismatchException;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;

/** The log identity and head that this client has learned from responses. Thread-safe. */
public final class LogState {

  /** No head is known. */
  public static final long UNKNOWN = -1;

  private final String name;
  private final AtomicLong knownHead = new AtomicLong(UNKNOWN);
  private volatile ByteString identity;

  public LogState(String name, Optional<UUID> expected) {
    this.name = name;
    this.identity = expected.map(Uuids::toBytes).orElse(ByteString.EMPTY);
  }

  /** The log's name as requests carry it; empty = the default log. */
  public String name() {
    return name;
  }

  /** The identity that requests carry, 16 bytes; empty = none is known yet. */
  public ByteString identity() {
    return identity;
  }

  /** The highest head seen in any response, or {@link #UNKNOWN}. */
  public long knownHead() {
    return knownHead.get();
  }

  /**
   * Records a response's identity and head. Throws if the identity differs from the first seen.
   *
   * @param head a position that was committed when the response was sent
   */
  public void learn(ByteString answeredIdentity, long head) {
    checkIdentity(answeredIdentity);
    learnHead(head);
  }

  public void learnHead(long head) {
    // Read first to avoid a contended write: most responses do not advance the head.
    if (head > knownHead.get()) {
      knownHead.accumulateAndGet(head, Math::max);
    }
  }

  /** Whether an answer came from a log other than the one that this client knows. */
  public boolean isAnother(ByteString answered) {
    ByteString known = identity;
    return !known.isEmpty() && !answered.isEmpty() && !answered.equals(known);
  }

  private void checkIdentity(ByteString answered) {
    ByteString known = identity;
    if (answered.isEmpty() || answered.equals(known)) {
      return;
    }
    synchronized (this) {
      if (identity.isEmpty()) {
        identity = answered;
        return;
      }
      known = identity;
    }
    if (!answered.equals(known)) {
      throw new LogIdentityMismatchException(
          "expected log identity " + Uuids.format(known) + ", found " + Uuids.format(answered));
    }
  }

  /** Forgets everything, so that the next answer's log is accepted. */
  public synchronized void forget() {
    identity = ByteString.EMPTY;
    knownHead.set(UNKNOWN);
  }
}
