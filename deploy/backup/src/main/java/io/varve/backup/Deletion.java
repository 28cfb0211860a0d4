package io.varve.backup;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Deletes backups, and the pieces that only they needed. */
public final class Deletion {
  private Deletion() {}

  /**
   * What was deleted.
   *
   * @param backups names of backups
   * @param bytes what that made free
   */
  public record Deleted(List<String> backups, long bytes) {}

  /** Says which backups go. Asked once nobody can begin to write one. */
  @FunctionalInterface
  public interface Choice {
    /** Their names. */
    List<String> of(Backups backups) throws IOException;
  }

  /**
   * Deletes the chosen backups, then all pieces that no backup of any log needs.
   *
   * @return what was deleted; empty if somebody writes a backup just now, and nothing was
   * @throws BrokenBackupException if a manifest that stays cannot be understood, since nobody knows
   *     then which pieces it needs; backups may have been deleted, but no pieces
   */
  public static Optional<Deleted> run(BackupTarget target, Choice choice) throws IOException {
    Optional<Mark> mark = Mark.deleting(target);
    if (mark.isEmpty()) {
      return Optional.empty();
    }
    try (Mark kept = mark.get()) {
      Backups backups = new Backups(target);
      List<String> chosen = choice.of(backups);
      target.delete(chosen.stream().map(Backups::manifest).toList());
      Set<String> used = usedPieces(backups);
      List<BackupTarget.Item> unused = new ArrayList<>(target.list(DirectoryTarget.PARTIAL));
      target.list(Backups.PIECES).stream()
          .filter(piece -> !used.contains(piece.name()))
          .forEach(unused::add);
      kept.requireKept();
      target.delete(unused.stream().map(BackupTarget.Item::name).toList());
      return Optional.of(
          new Deleted(chosen, unused.stream().mapToLong(BackupTarget.Item::bytes).sum()));
    }
  }

  private static Set<String> usedPieces(Backups backups) throws IOException {
    Set<String> used = new HashSet<>();
    for (String name : backups.names()) {
      try {
        for (BackupFile file : backups.files(name)) {
          file.pieces().forEach(piece -> used.add(Backups.PIECES + "/" + piece));
        }
      } catch (NoSuchFileException e) {
        // Another deletion has taken it.
      }
    }
    return used;
  }
}
