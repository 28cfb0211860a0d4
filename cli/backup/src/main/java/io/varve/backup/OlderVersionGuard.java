package io.varve.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.NotDirectoryException;
import java.util.List;

/**
 * Warns versions before 0.6 that a target is encrypted. They check no format of the target and skip
 * invalid manifests, so only a directory can stop them, by failing their listing of the manifests.
 */
final class OlderVersionGuard {

  private static final String NOTICE =
      "This target is encrypted. Use Varve 0.6 or newer with --key-file.";
  private static final String NOTICE_FILE = Backups.manifest("encrypted-1-notice");

  /** Only version 0.6 writes this file. */
  private static final String GUARD_FILE = Backups.manifest("encrypted-2-guard");

  private OlderVersionGuard() {}

  static void install(BackupTarget storage) throws IOException {
    if (storage instanceof DirectoryTarget) {
      replaceFolderWithFile(storage);
    } else {
      addNotice(storage);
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
    try {
      directory.delete(List.of(Backups.MANIFESTS));
    } catch (DirectoryNotEmptyException usedByAnotherProgram) {
      addNotice(directory);
      return;
    }
    directory.write(Backups.MANIFESTS, (NOTICE + "\n").getBytes(UTF_8));
  }

  /** Those versions quote the invalid chunk name when they skip this manifest. */
  private static void addNotice(BackupTarget storage) throws IOException {
    if (storage.list(Backups.MANIFESTS).stream()
        .noneMatch(item -> item.name().equals(NOTICE_FILE) && !item.archived())) {
      storage.write(
          NOTICE_FILE,
          ("{\"format\":1,\"files\":[{\"pieces\":[\"" + NOTICE + "\"]}]}").getBytes(UTF_8));
    }
  }
}
