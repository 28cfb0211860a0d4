package io.varve.node.timers;

import com.codahale.metrics.Counter;
import io.grpc.StatusRuntimeException;
import io.varve.metrics.Metrics;
import io.varve.node.leader.LeaderContext;
import io.varve.node.records.CommandFactory;
import io.varve.node.scheduling.Job;
import io.varve.node.scheduling.Time;
import io.varve.node.wire.ErrorException;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.FireTimers;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogGoneException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background job that fires due timers while this node leads, with one command in flight.
 * Followers only keep their agenda, so that a new leader starts at once.
 */
public final class TimerJob implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TimerJob.class);

  private static final Duration INTERVAL = Duration.ofMillis(100);

  // These bound how long one command keeps appends waiting.
  private static final int MAX_TIMERS = 4_096;
  private static final int MAX_LOGS = 256;

  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(1);
  private static final int MAX_NAMED_LOGS = 10;

  private final LeaderContext leader;
  private final Supplier<Optional<Instant>> agreedTime;
  private final TimerAgenda agenda;
  private final Job job;
  private final Counter fired;

  private volatile long pending;
  private volatile long aheadMicros;
  private volatile long nextMicros = Long.MAX_VALUE;

  /**
   * Starts the job.
   *
   * @param agreedTime a time that a majority's clocks have reached; empty = too few have reported
   */
  public TimerJob(
      LeaderContext leader, Supplier<Optional<Instant>> agreedTime, Time time, Metrics metrics) {
    this.leader = leader;
    this.agreedTime = agreedTime;
    this.agenda = new TimerAgenda(leader.logs());
    this.fired =
        metrics.counter("varve_timers_fired_total", "Timers fired while this node was the leader.");
    metrics.gauge("varve_timers_pending", "Pending timers in all logs.", () -> pending);
    metrics.gauge(
        "varve_timers_late_seconds",
        "How long the oldest due timer has been waiting, or new ones will because of a recorded time in the future.",
        () -> Math.max(aheadMicros, micros(leader.now()) - nextMicros) / 1e6);
    metrics.gauge(
        "varve_timers_paused_logs", "Logs whose timers are paused.", () -> agenda.paused().size());
    this.job = new Job("timers", time);
    job.repeat(Duration.ofSeconds(1), this::run);
  }

  /** Names the logs whose timers are paused, for the node's report. */
  public List<String> remarks() {
    List<String> named = agenda.paused().stream().limit(MAX_NAMED_LOGS).toList();
    int more = agenda.paused().size() - named.size();
    return named.isEmpty()
        ? List.of()
        : List.of(
            "timers are paused in "
                + String.join(", ", named)
                + (more > 0 ? " and " + more + " more logs" : ""));
  }

  private Duration run() {
    try {
      return fire() ? Duration.ZERO : INTERVAL;
    } catch (StatusRuntimeException | ErrorException | LogGoneException e) {
      LOG.debug("timers cannot fire now; will retry", e);
      return INTERVAL;
    }
  }

  /** Returns whether more may be due. */
  private boolean fire() {
    agenda.refresh();
    pending = agenda.pending();
    nextMicros = agenda.nextMicros();
    aheadMicros = agenda.recordedBeyond(micros(leader.now().plus(MAX_CLOCK_SKEW)));
    long now =
        pending > 0 && leader.leads() ? agreedTime.get().map(TimerJob::micros).orElse(-1L) : -1;
    if (nextMicros > now) {
      return false;
    }
    leader.requireCapacity();
    List<String> logs = agenda.turn(now, MAX_LOGS);
    FireTimers.Builder command =
        FireTimers.newBuilder()
            .addAllLogs(logs)
            .setDueMicros(now)
            .setMaxPerLog(MAX_TIMERS / logs.size())
            .setStamped(CommandFactory.at(leader.now()));
    for (AppendOutcome outcome :
        leader.replicate(Command.newBuilder().setFireTimers(command), Capability.TIMERS)) {
      AppendOutcome.Appended written = (AppendOutcome.Appended) outcome;
      fired.inc((written.lastPosition() - written.firstPosition() + 1) / 2);
    }
    leader.announceCommit();
    return true;
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }

  @Override
  public void close() {
    job.close();
  }
}
