package io.varve.backup;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/** Deletes backups and garbage-collects unreferenced chunks. */
public final class Deletion {
  private Deletion() {}

  /**
   * The result of a deletion.
   *
   * @param backups the names of the deleted backups
   * @param bytes the space freed
   */
  public record Deleted(List<String> backups, long bytes) {}

  /** Selects the backups to delete. Called only if no backup is in progress. */
  @FunctionalInterface
  public interface Choice {
    /** Returns the names of the backups to delete. */
    List<String> of(Backups backups) throws IOException;
  }

  /**
   * Deletes the chosen backups, then all chunks that no backup of any log references. Works on a
   * target that is too full for any write.
   *
   * @return the result, or empty if nothing was deleted because a backup is in progress
   * @throws IOException also if a remaining manifest is invalid or inaccessible, so that its chunks
   *     are unknown; backups may have been deleted, but no chunks
   */
  public static Optional<Deleted> run(BackupTarget target, Choice choice) throws IOException {
    return run(target, choice, Set.of(), InstantSource.system());
  }

  /**
   * @param spared files that stay even if no backup references them
   */
  static Optional<Deleted> run(
      BackupTarget target, Choice choice, Set<String> spared, InstantSource clock)
      throws IOException {
    try (DeletionGuard guard = new DeletionGuard(target, clock)) {
      return guard.acquire()
          ? Optional.of(delete(target, choice, spared, guard))
          : Optional.empty();
    }
  }

  /**
   * Deletes those of these files that no backup references.
   *
   * @return the result, or empty if nothing was deleted because a backup is in progress
   */
  static Optional<Deleted> ofUnused(BackupTarget target, Set<String> files) throws IOException {
    try (DeletionGuard guard = new DeletionGuard(target, InstantSource.system())) {
      return guard.acquire()
          ? Optional.of(new Deleted(List.of(), deleteUnusedFiles(target, guard, files::contains)))
          : Optional.empty();
    }
  }

  private static Deleted delete(
      BackupTarget target, Choice choice, Set<String> spared, DeletionGuard guard)
      throws IOException {
    List<String> chosen = choice.of(new Backups(target));
    target.delete(chosen.stream().map(Backups::manifest).toList());
    try {
      return new Deleted(chosen, deleteUnusedFiles(target, guard, file -> !spared.contains(file)));
    } catch (IOException e) {
      if (chosen.isEmpty()) {
        throw e;
      }
      throw new IOException(
          "deleted " + chosen + ", but not all of their files: " + e.getMessage(), e);
    }
  }

  /** Returns the bytes freed. */
  private static long deleteUnusedFiles(
      BackupTarget target, DeletionGuard guard, Predicate<String> selected) throws IOException {
    Set<String> used = usedChunks(new Backups(target));
    List<BackupTarget.Item> unused = new ArrayList<>(target.list(DirectoryTarget.PARTIAL));
    target.list(Backups.CHUNKS).stream()
        .filter(chunk -> !used.contains(chunk.name()))
        .forEach(unused::add);
    unused.removeIf(file -> !selected.test(file.name()));
    requireGuarded(guard, "");
    for (BackupTarget.Item file : unused) {
      target.delete(List.of(file.name()));
      requireGuarded(
          guard, ". A backup made meanwhile may lack " + file.name() + ": take a new one");
    }
    return unused.stream().mapToLong(BackupTarget.Item::bytes).sum();
  }

  private static void requireGuarded(DeletionGuard guard, String consequence) throws IOException {
    Optional<String> breach = guard.breach();
    if (breach.isPresent()) {
      throw new IOException(
          "the deletion stopped, because "
              + breach.get()
              + consequence
              + ". To finish the deletion, run 'varve backup delete' with --unused");
    }
  }

  private static Set<String> usedChunks(Backups backups) throws IOException {
    Set<String> used = new HashSet<>();
    for (String name : backups.names(/* withInaccessible= */ true)) {
      try {
        for (BackupFile file : backups.files(name)) {
          file.chunks().forEach(chunk -> used.add(Backups.CHUNKS + "/" + chunk));
        }
      } catch (NoSuchFileException e) {
        // Removed by a concurrent deletion.
      } catch (BrokenBackupException.Inaccessible e) {
        throw Backup.isGeneratedName(name)
            ? e
            : new BrokenBackupException(
                e.getMessage()
                    + ". It may be a renamed manifest, so no chunks are pruned until it is readable or moved out of that folder");
      }
    }
    return used;
  }
}
