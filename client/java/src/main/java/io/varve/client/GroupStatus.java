package io.varve.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The status of a consumer group in the requested logs that the caller may access.
 *
 * @param group the group
 * @param waiting the number of unacknowledged matching events, excluding parked sources
 * @param atLeast whether counting stopped after two seconds, so that the count is a lower bound
 * @param oldest the recorded time of the oldest waiting event
 * @param checkpoint for a single log, the position up to which all matching events are acknowledged
 *     or skipped
 * @param consumers the connected consumers, at most 1,000
 * @param parkedSources the number of parked sources
 * @param parkedEvents the number of matching events they hold
 * @param parked up to 1,000 parked sources, sorted by log and source
 * @param stalledLogs logs in which delivery has stopped because {@code maxBehind} sources are
 *     deferred or parked
 * @param failingSources the number of sources that have failed and have attempts left, or are
 *     deferred
 * @param failing up to 100 of them, sorted by log and source
 */
public record GroupStatus(
    Group group,
    long waiting,
    boolean atLeast,
    Optional<Instant> oldest,
    OptionalLong checkpoint,
    List<Consumer> consumers,
    long parkedSources,
    long parkedEvents,
    List<Parked> parked,
    List<String> stalledLogs,
    long failingSources,
    List<Failing> failing) {
  public GroupStatus {
    consumers = List.copyOf(consumers);
    parked = List.copyOf(parked);
    stalledLogs = List.copyOf(stalledLogs);
    failing = List.copyOf(failing);
  }

  /**
   * A connected consumer.
   *
   * @param name its self-reported name
   * @param open the number of its unanswered deliveries
   */
  public record Consumer(String name, int open) {}

  /**
   * A source that is parked (dead-lettered) because an event failed too often.
   *
   * @param log the log name
   * @param source the source; empty for a gap marker
   * @param version the version of the failed event
   * @param position its position
   * @param attempts the number of failures
   * @param error the last error
   * @param since the time of the last failure
   * @param events the number of matching events held back, including the failed one
   * @param erasureNotice whether the failed event is an erasure notice
   */
  public record Parked(
      String log,
      String source,
      long version,
      long position,
      int attempts,
      String error,
      Instant since,
      long events,
      boolean erasureNotice) {}

  /**
   * A source whose event has failed and will be retried, or was deferred, which counts no attempt.
   * The components are as in {@link Parked}.
   */
  public record Failing(
      String log, String source, long version, long position, int attempts, String error) {}
}
