package io.varve.client;

import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * How a consumer group stands, in the logs that were asked about and that the caller may use.
 *
 * @param group the group
 * @param waiting matching events that are not acknowledged, without those of parked sources
 * @param atLeast whether counting was given up after two seconds, so that there may be more
 * @param oldest when the oldest of them was recorded
 * @param checkpoint of one log: all matching events up to this position are acknowledged or skipped
 * @param consumers those that are connected, at most 1,000
 * @param parkedSources how many sources are parked
 * @param parkedEvents how many matching events they hold
 * @param parked at most 1,000 of them, by log and source
 * @param stalledLogs logs of which nothing is delivered, because as many sources are parked as may
 *     be behind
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
    List<String> stalledLogs) {
  public GroupStatus {
    consumers = List.copyOf(consumers);
    parked = List.copyOf(parked);
    stalledLogs = List.copyOf(stalledLogs);
  }

  /**
   * A worker of the group.
   *
   * @param name what it calls itself
   * @param open how many deliveries it has not answered
   */
  public record Consumer(String name, int open) {}

  /**
   * A source whose event has failed too often.
   *
   * @param log its log
   * @param source its name; empty for word of expired events
   * @param version the version of the event that failed
   * @param position its position
   * @param attempts how often it failed
   * @param error why it failed the last time
   * @param since when that was
   * @param events how many matching events the source holds, with that one
   */
  public record Parked(
      String log,
      String source,
      long version,
      long position,
      int attempts,
      String error,
      Instant since,
      long events) {}
}
