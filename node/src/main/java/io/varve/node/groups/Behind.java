package io.varve.node.groups;

import io.varve.proto.replicated.v1.SourceBehind;

/** A source with events that are not acknowledged: a {@link SourceBehind} that changes. */
final class Behind {
  /** Stands for expired events, which have no source any more. Its versions are their positions. */
  static final String EXPIRED = "";

  final String source;
  long next;
  long last;
  int failures;
  String error = "";
  long parkedMicros;

  Behind(String source, long next) {
    this.source = source;
    this.next = next;
  }

  Behind(SourceBehind stored) {
    this(stored.getSource(), stored.getNext());
    this.last = stored.getLast();
    this.failures = stored.getFailures();
    this.error = stored.getError();
    this.parkedMicros = stored.getParkedMicros();
  }

  boolean isParked() {
    return parkedMicros != 0;
  }

  /** Failures are those of one event, so they end when another is the next. */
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
  }

  SourceBehind message() {
    return SourceBehind.newBuilder()
        .setSource(source)
        .setNext(next)
        .setLast(last)
        .setFailures(failures)
        .setError(error)
        .setParkedMicros(parkedMicros)
        .build();
  }
}
