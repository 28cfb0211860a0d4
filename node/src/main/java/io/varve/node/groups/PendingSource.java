package io.varve.node.groups;

import io.varve.proto.replicated.v1.SourceBehind;
import java.util.Set;

/** A source with unacknowledged events: the mutable form of {@link SourceBehind}. */
final class PendingSource {
  /** Pseudo-source for expired events, whose source is gone. Uses positions as versions. */
  static final String EXPIRED = "";

  /** Begins the stored error of a deferred source. */
  static final String DEFERRED = "deferred: ";

  final String source;
  long next;
  long last;
  int failures;
  String error = "";
  long parkedMicros;
  long delivery;
  int losses;
  boolean suspect;
  int deliveredAs;

  /** The last version of a lost batch, any of whose events may crash a consumer. Not stored. */
  long singlyUpTo;

  /** The consumers that have deferred the next event. Not stored: they defer it again. */
  Set<ConsumerSession> deferredBy = Set.of();

  PendingSource(String source, long next) {
    this.source = source;
    this.next = next;
  }

  PendingSource(SourceBehind stored) {
    this(stored.getSource(), stored.getNext());
    this.last = stored.getLast();
    this.failures = stored.getFailures();
    this.error = stored.getError();
    this.parkedMicros = stored.getParkedMicros();
    this.delivery = stored.getDelivery();
    this.losses = stored.getLosses();
    this.suspect = stored.getSuspect();
    this.deliveredAs = stored.getDeliveredAs();
  }

  boolean isParked() {
    return parkedMicros != 0;
  }

  /** Failures are counted per event, so advancing resets them. */
  void advanceTo(long version) {
    if (version > next) {
      next = version;
      forgetFailures();
    }
  }

  void forgetFailures() {
    failures = 0;
    error = "";
    parkedMicros = 0;
    losses = 0;
    suspect = false;
    deferredBy = Set.of();
    deliveredAs = GroupEvents.WHOLE;
  }

  SourceBehind message() {
    return SourceBehind.newBuilder()
        .setSource(source)
        .setNext(next)
        .setLast(last)
        .setFailures(failures)
        .setError(error)
        .setParkedMicros(parkedMicros)
        .setDelivery(delivery)
        .setLosses(losses)
        .setSuspect(suspect)
        .setDeliveredAs(deliveredAs)
        .build();
  }

  static boolean isDeferred(SourceBehind source) {
    return source.getError().startsWith(DEFERRED);
  }
}
