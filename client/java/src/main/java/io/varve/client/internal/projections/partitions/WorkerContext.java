package io.varve.client.internal.projections.partitions;

import io.varve.client.VarveClient;
import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.internal.projections.time.Clock;

/**
 * What a runner gives its workers.
 *
 * @param reopen registers the generation again, after the database has lost its rows
 * @param <T> the store's transaction type
 */
public record WorkerContext<T>(
    VarveClient client,
    Supervisor supervisor,
    ProjectionDefinition<T> projection,
    LocalProgress progress,
    Counters counters,
    StartupRetries retries,
    Runnable reopen) {
  Clock clock() {
    return supervisor.clock;
  }
}
