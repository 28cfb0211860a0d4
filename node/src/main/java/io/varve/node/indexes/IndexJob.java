package io.varve.node.indexes;

import io.grpc.StatusRuntimeException;
import io.varve.metrics.Metrics;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.ErrorException;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.ChangeIndexes;
import io.varve.proto.replicated.v1.Command;
import io.varve.statemachine.FieldIndex;
import io.varve.statemachine.LogGoneException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background job that builds new field indexes and clears dropped ones while this node leads,
 * with one step in flight. Progress is replicated, so a new leader goes on where the last one
 * stopped.
 */
public final class IndexJob implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(IndexJob.class);
  private static final Duration INTERVAL = Duration.ofMillis(500);

  /** Bounds how long one step keeps appends waiting. */
  private static final int MAX_EVENTS = 8_192;

  private final LeaderContext leader;
  private final IndexAgenda agenda;
  private final Job job;

  /** The Raft index after the last step. */
  private long appliedIndex;

  /** Starts the job. */
  public IndexJob(LeaderContext leader, Time time, Metrics metrics) {
    this.leader = leader;
    this.agenda = new IndexAgenda(leader);
    metrics.gauge("varve_indexes", "Field indexes in all logs.", () -> agenda.totals().indexes());
    metrics.gauge(
        "varve_index_build_remaining_positions",
        "Positions that building indexes have yet to cover.",
        () -> agenda.totals().remaining());
    metrics.gauge(
        "varve_index_unindexable_events",
        "Events that may have a value which an index lacks, summed over all indexes.",
        () -> agenda.totals().unindexable());
    this.job = new Job("indexes", time);
    job.repeat(Duration.ofSeconds(1), this::run);
  }

  /** Replicates a change, which includes one step. */
  static void replicate(LeaderContext leader, ChangeIndexes.Builder change) {
    change.setMaxEvents(MAX_EVENTS).setStamped(CommandFactory.at(leader.now()));
    leader.replicate(Command.newBuilder().setChangeIndexes(change), Capability.INDEXES);
    leader.announceCommit();
  }

  private Duration run() {
    try {
      agenda.refresh();
      return leader.leads() ? agenda.takeTurn().map(this::step).orElse(INTERVAL) : INTERVAL;
    } catch (StatusRuntimeException | ErrorException | LogGoneException e) {
      LOG.debug("indexes cannot advance now; will retry", e);
      return INTERVAL;
    }
  }

  /** Takes a step, and returns the pause before the next. */
  private Duration step(String log) {
    // Only builds need disk space: drops free it.
    if (leader.log(log).indexes().all().stream().anyMatch(FieldIndex::isBuilding)) {
      leader.requireCapacity();
    }
    long began = job.nanoTime();
    replicate(leader, ChangeIndexes.newBuilder().setLog(log));
    long before = appliedIndex;
    appliedIndex = leader.defaultLog().appliedIndex();
    // Appends wait for each step, so while there are any, they get three fifths of the time.
    return appliedIndex - before > 1
        ? Duration.ofNanos((job.nanoTime() - began) * 3 / 2)
        : Duration.ZERO;
  }

  @Override
  public void close() {
    job.close();
  }
}
