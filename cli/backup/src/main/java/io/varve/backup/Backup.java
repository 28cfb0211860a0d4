package io.varve.backup;

import io.varve.proto.v1.StoreSummary;
import io.varve.sources.LogNames;
import java.nio.charset.StandardCharsets;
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
 * A complete backup: one node's store at one Raft entry. The identity, head, chain hash and
 * recorded time are those of the default log.
 *
 * @param name the manifest's name
 * @param sequence the backup's sequence number in its target, or 0 if it has none
 * @param taken the start time, by the backup process's clock
 * @param nodeClock the start time by the node's clock, if the node reported it
 * @param madeBy the name and version of the backup program
 * @param node the id of the copied node
 * @param clusterId the cluster's id
 * @param logIdentity the log's identity
 * @param log the log's name
 * @param head the newest position, or 0 if the log was empty
 * @param chainHash the chain hash at the head, 64 hexadecimal digits
 * @param recorded the recorded time of the event at the head; empty if the log was empty
 * @param storeFormat the store's format version
 * @param unconfirmedFrom the first position that may be unacknowledged, or 0 if all events were
 *     committed
 * @param unconfirmedLogs {@code unconfirmedFrom} of each other log that has such events, by name
 * @param bytes the total size of the store's files
 * @param summary the state of all logs; empty if the backup program or the node predates 0.5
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
    long bytes,
    Optional<StoreSummary> summary) {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  static String name(Instant taken, long head) {
    return TIME.format(taken) + "-" + head;
  }

  static boolean isGeneratedName(String name) {
    return name.matches("\\d{8}T\\d{6}\\.\\d{3}Z-\\d+");
  }

  /** Returns the log's first possibly unacknowledged position, or 0 if all were committed. */
  public long unconfirmedFromIn(String logName) {
    return LogNames.isDefault(logName)
        ? unconfirmedFrom
        : unconfirmedLogs.getOrDefault(logName, 0L);
  }

  /** The default log's last position that is known to be committed. */
  long confirmedHead() {
    return unconfirmedFrom == 0 ? head : unconfirmedFrom - 1;
  }

  /**
   * Identifies the branch of history that the default log's unconfirmed events form: the cluster
   * may have committed other events at their positions.
   */
  Optional<UUID> unconfirmedBranch() {
    return summary
        .filter(any -> unconfirmedFrom > 0)
        .map(state -> logIdentity + " " + state.getRaftTerm() + " " + state.getRaftIndex())
        .map(entry -> UUID.nameUUIDFromBytes(entry.getBytes(StandardCharsets.UTF_8)));
  }

  /**
   * Whether this backup may have more history than one that the catalog lists after it. Without
   * Raft entries to compare, only a higher head of the default log, or a later backup of the same
   * node, rules that out.
   */
  boolean mayBeNewerThan(Backup later) {
    return (summary.isEmpty() || later.summary.isEmpty())
        && head >= later.confirmedHead()
        && !node.equals(later.node);
  }

  /** Returns the start time according to each available clock; one may be wrong. */
  Stream<Instant> times() {
    return Stream.concat(Stream.of(taken), nodeClock.stream());
  }

  /** Returns the earlier of {@link #taken} and {@link #nodeClock}. */
  public Instant takenAtTheEarliest() {
    return times().min(Comparator.naturalOrder()).orElseThrow();
  }
}
