package io.varve.client.internal.projections.partitions;

import io.varve.client.Head;
import io.varve.client.LogIdentityMismatchException;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.internal.projections.partitions.LocalProgress.Local;
import io.varve.client.internal.projections.time.OnDemandRead;
import io.varve.client.projections.Checkpoint;
import io.varve.client.projections.ProjectionMetrics;
import io.varve.client.projections.ProjectionRunner;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * The metrics of a {@link ProjectionRunner}. Their position covers all partitions, so it is also
 * true in a runner that has none. Thread-safe.
 */
public final class RunnerMetrics {
  private final VarveClient client;
  private final ProjectionDefinition<?> projection;
  private final LocalProgress progress;
  private final Counters counters;
  private final UUID logIdentity;
  private final OnDemandRead headRead;
  private final OnDemandRead checkpointsRead;

  private volatile List<Checkpoint> checkpoints = List.of();

  /** Whether the log was restored or replaced, so that the checkpoints say nothing about it. */
  private volatile boolean replaced;

  public RunnerMetrics(WorkerContext<?> context, UUID logIdentity) {
    this.client = context.client();
    this.projection = context.projection();
    this.progress = context.progress();
    this.counters = context.counters();
    this.logIdentity = logIdentity;
    this.headRead = new OnDemandRead(context.clock(), this::readHead);
    this.checkpointsRead = new OnDemandRead(context.clock(), this::readCheckpoints);
  }

  /** Reads the head and the checkpoints first, unless all partitions run here. */
  public ProjectionMetrics current() {
    if (progress.locals().size() < projection.partitions()) {
      OnDemandRead.refresh(headRead, checkpointsRead);
    }
    return known();
  }

  public ProjectionMetrics known() {
    Map<Integer, Local> locals = progress.locals();
    long position =
        replaced
            ? 0
            : IntStream.range(0, projection.partitions())
                .mapToLong(n -> locals.containsKey(n) ? locals.get(n).position() : stored(n))
                .min()
                .orElseThrow();
    return counters.with(
        locals.values().stream().mapToInt(local -> local.parked().size()).sum(),
        (int) locals.values().stream().filter(local -> local.blockage().isPresent()).count(),
        locals.size(),
        position,
        Math.max(progress.head(), position));
  }

  private long stored(int partition) {
    List<Checkpoint> read = checkpoints;
    return partition < read.size() ? projection.completeUpTo(read.get(partition)) : 0;
  }

  private void readHead() {
    try {
      Head head = client.head(ReadConsistency.local());
      progress.head(head.position());
      replaced = !head.logIdentity().equals(logIdentity);
    } catch (LogIdentityMismatchException e) {
      replaced = true;
    }
  }

  private void readCheckpoints() {
    checkpoints = projection.store().checkpoints(projection.name(), projection.generation());
  }
}
