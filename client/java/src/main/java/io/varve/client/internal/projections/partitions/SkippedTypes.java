package io.varve.client.internal.projections.partitions;

import io.varve.client.Event;
import io.varve.client.internal.projections.definition.EventSelection;
import io.varve.client.internal.projections.definition.HandlerTable;
import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.serialization.NewerEventException;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * The types without a handler that a worker must record in the {@link EventSelection} before it
 * skips one of their events. Confined to the partition's thread.
 */
public final class SkippedTypes {
  private final ProjectionDefinition<?> projection;
  private final Optional<HandlerTable<?>> handlers;
  private final Set<String> unrecorded = new HashSet<>();

  public SkippedTypes(ProjectionDefinition<?> projection) {
    this.projection = projection;
    this.handlers = projection.deferringHandlers();
  }

  /** Call it after each claim: the database may have lost the record with the checkpoint. */
  public void reset() {
    handlers.ifPresent(typed -> unrecorded.addAll(typed.skippedTypes()));
  }

  boolean needsRecord(Event event) {
    return unrecorded.contains(event.type()) && !event.isErased();
  }

  /**
   * Records the event's type as skipped, if that is due.
   *
   * @throws NewerEventException if the event must be left to another release
   */
  public void record(Event event) {
    if (needsRecord(event)) {
      handlers.orElseThrow().requireNotDeferred(event);
      unrecorded.removeAll(EventSelection.recordSkip(projection, event, unrecorded));
    }
  }
}
