package io.varve.client.internal.projections.partitions;

import io.varve.client.internal.projections.definition.ProjectionDefinition;
import io.varve.client.internal.projections.time.Clock;
import io.varve.client.projections.Checkpoint;
import io.varve.client.projections.CheckpointStoreException;
import io.varve.client.projections.ParkedSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes a projection's position across all partitions: from memory for local ones that were
 * verified recently, from checkpoints for the others. Not thread-safe.
 */
public final class OverallProgress {

  private static final Logger LOG = LoggerFactory.getLogger(OverallProgress.class);

  /** The position that all partitions have reached, and their parked sources. */
  public record Reached(long position, List<ParkedSource> parked) {}

  private final ProjectionDefinition<?> projection;
  private final LocalProgress here;
  private final Clock clock;
  private final long maxAgeNanos;
  private List<Checkpoint> checkpoints = List.of();
  private long readNanos;

  /** Caches the checkpoints of other runners' partitions for {@code maxAge}. */
  public OverallProgress(
      ProjectionDefinition<?> projection, LocalProgress here, Duration maxAge, Clock clock) {
    this.projection = projection;
    this.here = here;
    this.maxAgeNanos = maxAge.toNanos();
    this.clock = clock;
    this.readNanos = clock.nanoTime() - maxAgeNanos;
  }

  /** Returns the current progress; empty if the checkpoints cannot be read. */
  public Optional<Reached> now() {
    Map<Integer, LocalProgress.Local> locals = here.locals();
    locals.values().removeIf(local -> !local.isFresh(clock));
    long reached = Long.MAX_VALUE;
    List<ParkedSource> parked = new ArrayList<>();
    for (LocalProgress.Local local : locals.values()) {
      reached = Math.min(reached, local.position());
      parked.addAll(local.parked());
    }
    if (locals.size() < projection.partitions()) {
      readCheckpoints();
      if (checkpoints.size() < projection.partitions()) {
        return Optional.empty();
      }
      for (Checkpoint checkpoint : checkpoints) {
        if (!locals.containsKey(checkpoint.partition().number())) {
          reached = Math.min(reached, projection.completeUpTo(checkpoint));
          parked.addAll(checkpoint.parked());
        }
      }
    }
    return Optional.of(new Reached(reached, parked));
  }

  private void readCheckpoints() {
    long now = clock.nanoTime();
    if (now - readNanos >= maxAgeNanos) {
      try {
        checkpoints = projection.store().checkpoints(projection.name(), projection.generation());
      } catch (CheckpointStoreException e) {
        LOG.debug("could not read the checkpoints of other runners", e);
        checkpoints = List.of();
      }
      readNanos = now;
    }
  }
}
