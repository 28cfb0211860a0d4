package io.varve.backup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Describes every damaged, missing or unreadable file of a backup, where a restore stops at the
 * first.
 */
public final class DamageScan {
  private DamageScan() {}

  /**
   * Checks the key markers, the lineage, and the revocations of the backup's log and related logs.
   */
  public static List<String> ofMetadata(BackupTarget target, Backup backup) throws IOException {
    List<String> problems = new ArrayList<>(TargetEncryption.markerProblems(target));
    Lineage lineage = Lineage.read(target);
    problems.addAll(lineage.problems());
    UUID own = backup.unconfirmedBranch().orElse(backup.logIdentity());
    for (String folder : RevocationFiles.FOLDERS) {
      for (UUID log : RevocationFiles.logs(target, folder)) {
        if (lineage.related(own, log)) {
          problems.addAll(new RevocationFiles(target, folder, log).problems());
        }
      }
    }
    return problems;
  }

  /** Reads all chunks, unless the backup has been deleted. */
  public static List<String> ofChunks(Backups backups, Backup backup) throws IOException {
    if (!backups.names().contains(backup.name())) {
      return List.of();
    }
    List<String> problems = new ArrayList<>();
    for (BackupFile file : backups.files(backup.name())) {
      for (String sha256 : file.chunks()) {
        try {
          var _ = backups.chunk(backup, file, sha256);
        } catch (BrokenBackupException e) {
          problems.add(e.getMessage());
        }
      }
    }
    return List.copyOf(problems);
  }
}
