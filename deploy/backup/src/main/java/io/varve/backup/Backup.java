package io.varve.backup;

import io.varve.sources.LogNames;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Comparator;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A complete backup: the store of one node as it was at one position.
 *
 * @param name that of its manifest
 * @param sequence counts the backups that were written to its target; 0 if it was not counted
 * @param taken when it was begun, by the clock of who made it
 * @param nodeClock the same by the node's clock; empty if the node did not tell
 * @param madeBy the program that made it, and its release
 * @param node the id of the node that it is of
 * @param clusterId the cluster's id
 * @param logIdentity the identity of the log
 * @param log the log's name
 * @param head the newest position in it; 0 = the log was empty
 * @param chainHash the chain hash at the head, 64 hexadecimal digits
 * @param recorded the recorded time of the event at the head; empty if the log was empty
 * @param storeFormat the format of the store
 * @param unconfirmedFrom from this position on, events may not have been acknowledged; 0 = all were
 *     committed
 * @param unconfirmedLogs the same for the other logs that have such events, by name
 * @param bytes the size of the store's files
 */
public record Backup(
    String name,
    long sequence,
    Instant taken,
    Optional<Instant> nodeClock,
    String madeBy,
    String node,
    UUID clusterId,
    UUID logIdentity,
    String log,
    long head,
    String chainHash,
    Optional<Instant> recorded,
    int storeFormat,
    long unconfirmedFrom,
    Map<String, Long> unconfirmedLogs,
    long bytes) {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  /** The name of a new one: when it was taken, and its head. */
  static String name(Instant taken, long head) {
    return TIME.format(taken) + "-" + head;
  }

  /**
   * From which position on a log's events may not have been acknowledged; 0 = all were committed.
   */
  public long unconfirmedFromIn(String logName) {
    return LogNames.isDefault(logName)
        ? unconfirmedFrom
        : unconfirmedLogs.getOrDefault(logName, 0L);
  }

  /** When it was begun, by each clock that told. One of them may be wrong. */
  Stream<Instant> times() {
    return Stream.concat(Stream.of(taken), nodeClock.stream());
  }

  /** When it was begun, by the clock that says the earlier time. */
  public Instant takenAtTheEarliest() {
    return times().min(Comparator.naturalOrder()).orElseThrow();
  }
}
