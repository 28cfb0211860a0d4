package io.varve.backup;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Keeps a target either plain, or encrypted with the keys of one key file.
 *
 * <p>Each key that has written to a target has a marker there, {@code keys/ID}. Markers only make
 * mistakes fail early: the caller's key alone decides whether files must be encrypted.
 */
public final class TargetEncryption {

  static final String MARKERS = "keys";

  /** How many files of each folder may fail to decrypt before the key file counts as damaged. */
  private static final int SAMPLES = 3;

  /** The folders that a backup fills before it writes its manifest. */
  private static final Iterable<String> CONTENT =
      Iterables.concat(List.of(Backups.CHUNKS, Lineage.FOLDER), RevocationFiles.FOLDERS);

  private TargetEncryption() {}

  /**
   * Checks that the keys fit a target, and writes nothing. An empty target fits any keys, or none.
   *
   * @param storage closed with the result, or on failure
   * @return the target through which to read and write backups
   * @throws IOException if a key is wrong or missing, or is given for a plain target
   */
  public static BackupTarget open(BackupTarget storage, Optional<BackupKeys> keys)
      throws IOException {
    try {
      if (keys.isEmpty()) {
        requirePlain(storage);
        return storage;
      }
      EncryptedTarget target = new EncryptedTarget(storage, keys.get());
      checkKeys(target);
      return target;
    } catch (IOException e) {
      storage.close();
      throw e;
    }
  }

  /**
   * Commits a target to this backup's key, or to none. The caller holds a write lease. A backup
   * writes its marker or lease before it looks for others, so of two that conflict, at least one
   * fails.
   */
  static void claim(BackupTarget target) throws IOException {
    if (!(target instanceof EncryptedTarget encrypted)) {
      requirePlain(target);
      return;
    }
    List<String> markers = checkMarkers(encrypted);
    String own = MARKERS + "/" + encrypted.keys().primaryId();
    if (!markers.contains(own)) {
      target.write(own, new byte[0]);
    }
    try {
      checkMarkers(encrypted);
      if (markers.isEmpty()) {
        requireNoPlainFiles(encrypted, List.of(TargetLease.MARKS));
      }
      requireNoPlainFiles(encrypted, CONTENT);
    } catch (IOException e) {
      if (!markers.contains(own)) {
        target.delete(List.of(own));
      }
      throw e;
    }
  }

  /** Names a plain file in an encrypted target, which only versions before 0.6 could add. */
  public static Optional<String> strayPlainFile(BackupTarget target) throws IOException {
    return target instanceof EncryptedTarget encrypted
        ? lastFile(encrypted.storage(), CONTENT).map(BackupTarget.Item::name)
        : Optional.empty();
  }

  private static void requirePlain(BackupTarget storage) throws IOException {
    for (String folder : List.of(MARKERS, Backups.CHUNKS)) {
      if (!storage.list(EncryptedTarget.PREFIX + folder).isEmpty()) {
        throw new IOException("it is encrypted; pass its key with --key-file");
      }
    }
  }

  /**
   * Returns the names of the markers that are not archived. Every key is required, since new
   * backups reuse old files.
   */
  private static List<String> listMarkers(EncryptedTarget target) throws IOException {
    List<String> markers = new ArrayList<>();
    for (BackupTarget.Item marker : target.list(MARKERS)) {
      String id = marker.name().substring(MARKERS.length() + 1);
      if (!target.keys().has(id)) {
        throw new IOException(
            "it is encrypted with the key "
                + id
                + ", which the key file lacks. After a rotation, use the newest key file");
      }
      if (!marker.archived()) {
        markers.add(marker.name());
      }
    }
    return markers;
  }

  /** A backup needs every marker to decrypt, or it might write with a damaged key. */
  private static List<String> checkMarkers(EncryptedTarget target) throws IOException {
    List<String> markers = listMarkers(target);
    for (String marker : markers) {
      target.read(marker);
    }
    return markers;
  }

  /** Describes each marker that would stop a backup. */
  static List<String> markerProblems(BackupTarget target) throws IOException {
    List<String> problems = new ArrayList<>();
    if (target instanceof EncryptedTarget encrypted) {
      for (String marker : listMarkers(encrypted)) {
        readFailure(target, marker).ifPresent(failure -> problems.add(failure.getMessage()));
      }
    }
    return problems;
  }

  /**
   * Any file that decrypts confirms the keys, so that one damaged file does not lock the target.
   */
  private static void checkKeys(EncryptedTarget target) throws IOException {
    List<BrokenBackupException> failures = new ArrayList<>();
    for (String marker : listMarkers(target)) {
      Optional<BrokenBackupException> failure = readFailure(target, marker);
      if (failure.isEmpty()) {
        return;
      }
      failures.add(failure.get());
    }
    for (String sample : samples(target)) {
      Optional<BrokenBackupException> failure = readFailure(target, sample);
      if (failure.isEmpty()) {
        return;
      }
      if (failure.get() instanceof BrokenBackupException.MissingKey) {
        throw failure.get();
      }
      failures.add(failure.get());
    }
    if (!failures.isEmpty()) {
      // Also if all are archived: an unchecked key would overwrite archived chunks.
      throw failures.get(0);
    }
    requireNoPlainFiles(target, CONTENT);
  }

  /** Returns a few files of each folder, the newest manifest first. */
  private static List<String> samples(BackupTarget target) throws IOException {
    List<String> samples = new ArrayList<>();
    Lists.reverse(new Backups(target).names()).stream()
        .limit(SAMPLES)
        .forEach(name -> samples.add(Backups.manifest(name)));
    for (String folder : CONTENT) {
      target.list(folder).stream().limit(SAMPLES).forEach(file -> samples.add(file.name()));
    }
    return samples;
  }

  private static Optional<BrokenBackupException> readFailure(BackupTarget target, String name)
      throws IOException {
    try {
      target.read(name);
      return Optional.empty();
    } catch (BrokenBackupException e) {
      return Optional.of(e);
    }
  }

  private static void requireNoPlainFiles(EncryptedTarget target, Iterable<String> folders)
      throws IOException {
    Optional<BackupTarget.Item> plain = lastFile(target.storage(), folders);
    if (plain.isPresent()) {
      throw new IOException(
          "it holds unencrypted files, such as "
              + plain.get().name()
              + ". A target is encrypted from its creation or never: use --key-file with a new one. If this one is encrypted, see docs/backup-encryption.md#when-something-goes-wrong");
    }
  }

  /** Returns the last file of the first folder that has any. */
  private static Optional<BackupTarget.Item> lastFile(BackupTarget target, Iterable<String> folders)
      throws IOException {
    for (String folder : folders) {
      List<BackupTarget.Item> items = target.list(folder);
      if (!items.isEmpty()) {
        return Optional.of(Iterables.getLast(items));
      }
    }
    return Optional.empty();
  }
}
