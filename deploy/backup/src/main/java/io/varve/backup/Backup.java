package io.varve.backup;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;

/**
 * A complete backup: the store of one node as it was at one position.
 *
 * @param taken when it was begun, by the clock of who made it
 * @param madeBy the program that made it, and its release
 * @param node the id of the node that it is of
 * @param clusterId the cluster's id
 * @param logIdentity the identity of the log
 * @param log the log's name
 * @param head the newest position in it; 0 = the log was empty
 * @param chainHash the chain hash at the head, 64 hexadecimal digits
 * @param recorded the recorded time of the event at the head; empty if the log was empty
 * @param storeFormat the format of the store
 * @param files the store's files
 */
public record Backup(
    Instant taken,
    String madeBy,
    String node,
    UUID clusterId,
    UUID logIdentity,
    String log,
    long head,
    String chainHash,
    Optional<Instant> recorded,
    int storeFormat,
    List<BackupFile> files) {

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("yyyyMMdd'T'HHmmss.SSS'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);

  public Backup {
    files = List.copyOf(files);
  }

  /** Its name: when it was taken and its head. Names sort by time. */
  public String name() {
    return TIME.format(taken) + "-" + head;
  }

  /** The bytes of all its files. */
  public long bytes() {
    return files.stream().mapToLong(BackupFile::bytes).sum();
  }
}
