package io.varve.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.NotDirectoryException;
import java.util.List;

/**
 * Stops versions before 0.6 from adding a plain backup to an encrypted target. They check no format
 * of the target and skip invalid manifests, so their listing of the manifests has to fail.
 */
final class OlderVersionGuard {

  private static final String NOTICE =
      "This target is encrypted. Use Varve 0.6 or newer with --key-file.";
  private static final String NOTICE_FILE = Backups.manifest("encrypted-1-notice");
  private static final String GUARD_FILE = Backups.manifest("encrypted-2-guard");

  private OlderVersionGuard() {}

  static void install(BackupTarget storage) throws IOException {
    if (storage instanceof DirectoryTarget) {
      replaceFolderWithFile(storage);
    } else {
      addUnreadableManifest(storage);
    }
  }

  private static void replaceFolderWithFile(BackupTarget directory) throws IOException {
    try {
      directory.list(Backups.MANIFESTS);
    } catch (NotDirectoryException installed) {
      return;
    }
    // A directory that was copied from a bucket has these.
    directory.delete(List.of(NOTICE_FILE, GUARD_FILE));
    directory.delete(List.of(Backups.MANIFESTS));
    directory.write(Backups.MANIFESTS, (NOTICE + "\n").getBytes(UTF_8));
  }

  /**
   * A bucket has no folders, and the only manifest that those versions cannot skip is one whose
   * tree exceeds their heap of 256 MiB. The manifest before it makes them print the reason.
   */
  private static void addUnreadableManifest(BackupTarget bucket) throws IOException {

    if (bucket.list(Backups.MANIFESTS).stream()
        .noneMatch(item -> item.name().equals(GUARD_FILE) && !item.archived())) {
      bucket.write(
          NOTICE_FILE,
          ("{\"format\":1,\"files\":[{\"pieces\":[\"" + NOTICE + "\"]}]}").getBytes(UTF_8));
      String nested = "[".repeat(100) + "]".repeat(100) + ",";
      bucket.write(GUARD_FILE, ("[" + nested.repeat(40_000) + "0]").getBytes(UTF_8));
    }
  }
}
