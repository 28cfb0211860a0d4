package io.varve.client.internal.projections.partitions;

import io.varve.client.Event;
import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.internal.projections.jdbc.GuardedConnection;
import io.varve.client.internal.text.Warnings;
import io.varve.client.projections.Projection;
import io.varve.sources.SystemType;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.LoggerFactory;

/** Warns once per runner of a handler that writes past the checkpoint's connection. Thread-safe. */
public final class UnusedConnection {
  /** A handler may ignore some events. */
  public static final int EVENTS = 20;

  private final AtomicInteger handled = new AtomicInteger();
  private volatile boolean decided;

  /** Called after the handler has returned. */
  void record(ProjectionDefinition<?> projection, Event event, Object transaction) {
    if (decided) {
      return;
    }
    if (projection.isIdempotent() || !GuardedConnection.isUnused(transaction)) {
      decided = true;
    } else if (!event.isErased()
        && !SystemType.isSystem(event.type())
        && projection.hasHandlerFor(event)
        && handled.incrementAndGet() == EVENTS) {
      decided = true;
      Warnings.warn(
          LoggerFactory.getLogger(Projection.class),
          "the handler of projection {} has not used its Connection for any of its first {} events. Writes on another connection, as of a JdbcTemplate or repository, are repeated after a failure: write on the given one, or use @ReadModel in Spring. If repeats are harmless, declare idempotent()",
          projection,
          EVENTS);
    }
  }
}
