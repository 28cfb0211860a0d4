package io.varve.backup;

import com.google.common.collect.Iterables;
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

  private static final String MARKERS = "keys";
  private static final String MARKER = MARKERS + "/\\d+";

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
      if (checkMarkers(target).isEmpty()) {
        checkUnmarked(target);
      }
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
    OlderVersionGuard.install(encrypted.storage());
  }

  /** Names a plain file in an encrypted target, which an older version may have written. */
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
  private static List<String> checkMarkers(EncryptedTarget target) throws IOException {
    List<String> markers = new ArrayList<>();
    for (BackupTarget.Item marker : target.list(MARKERS)) {
      if (!marker.name().matches(MARKER)) {
        continue;
      }
      String id = marker.name().substring(MARKERS.length() + 1);
      if (!target.keys().has(id)) {
        throw new IOException(
            "it is encrypted with the key "
                + id
                + ", which the key file lacks. After a rotation, use the newest key file");
      }
      if (!marker.archived()) {
        target.read(marker.name());
        markers.add(marker.name());
      }
    }
    return markers;
  }

  /** Without markers, a target is new or plain, or has lost them. Then a file tests the keys. */
  private static void checkUnmarked(EncryptedTarget target) throws IOException {
    Optional<BackupTarget.Item> sample =
        lastFile(target, Iterables.concat(List.of(Backups.MANIFESTS), CONTENT));
    if (sample.isPresent()) {
      // Fails if it is archived: an unchecked key would overwrite archived chunks.
      target.read(sample.get().name());
    } else {
      requireNoPlainFiles(target, CONTENT);
    }
  }

  private static void requireNoPlainFiles(EncryptedTarget target, Iterable<String> folders)
      throws IOException {
    Optional<BackupTarget.Item> plain = lastFile(target.storage(), folders);
    if (plain.isPresent()) {
      throw new IOException(
          "it holds unencrypted files, such as "
              + plain.get().name()
              + ". A target is encrypted from its creation or never: use --key-file with a new one. If an older version has added them, see docs/backup-encryption.md#older-versions");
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
