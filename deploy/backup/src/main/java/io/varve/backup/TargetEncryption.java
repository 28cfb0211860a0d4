package io.varve.backup;

import com.google.common.collect.Iterables;
import java.io.IOException;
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

  private static void requirePlain(BackupTarget storage) throws IOException {
    for (String folder : List.of(MARKERS, Backups.CHUNKS)) {
      if (!storage.list(EncryptedTarget.PREFIX + folder).isEmpty()) {
        throw new IOException("it is encrypted; pass its key with --key-file");
      }
    }
  }

  /** Returns the markers' names. Every key is required, since new backups reuse old files. */
  private static List<String> checkMarkers(EncryptedTarget target) throws IOException {
    List<String> markers =
        target.list(MARKERS).stream()
            .map(BackupTarget.Item::name)
            .filter(name -> name.matches(MARKERS + "/\\d+"))
            .toList();
    for (String marker : markers) {
      String id = marker.substring(MARKERS.length() + 1);
      if (!target.keys().has(id)) {
        throw new IOException(
            "it is encrypted with the key "
                + id
                + ", which the key file lacks. After a rotation, use the newest key file");
      }
      target.read(marker);
    }
    return markers;
  }

  /** Without markers, a target is new or plain, or has lost them. Then a file tests the keys. */
  private static void checkUnmarked(EncryptedTarget target) throws IOException {
    Optional<String> sample =
        lastFile(target, Iterables.concat(List.of(Backups.MANIFESTS), CONTENT));
    if (sample.isPresent()) {
      target.read(sample.get());
    } else {
      requireNoPlainFiles(target, CONTENT);
    }
  }

  private static void requireNoPlainFiles(EncryptedTarget target, Iterable<String> folders)
      throws IOException {
    Optional<String> plain = lastFile(target.storage(), folders);
    if (plain.isPresent()) {
      throw new IOException(
          "it holds unencrypted files, such as "
              + plain.get()
              + ". A target is encrypted from its creation or never: use --key-file with a new one");
    }
  }

  /** Returns the last file of the first folder that has any. */
  private static Optional<String> lastFile(BackupTarget target, Iterable<String> folders)
      throws IOException {
    for (String folder : folders) {
      List<BackupTarget.Item> items = target.list(folder);
      if (!items.isEmpty()) {
        return Optional.of(Iterables.getLast(items).name());
      }
    }
    return Optional.empty();
  }
}
