package io.varve.cli.backup;

import io.varve.backup.Backup;
import io.varve.backup.Backups;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Output;
import io.varve.cli.command.ProgressBar;
import io.varve.cli.text.Sizes;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A temporary copy of a backup. It may hold data that was erased since, so it is also deleted when
 * the process is stopped, and after a kill by the next command that uses the same parent.
 */
final class ScratchDirectory implements AutoCloseable {
  private static final String PREFIX = "varve-scratch-";

  /** Directories open in this process. Probing their locks would release them. */
  private static final Set<Path> OPEN = ConcurrentHashMap.newKeySet();

  static {
    Runtime.getRuntime().addShutdownHook(new Thread(() -> OPEN.forEach(FileTrees::delete)));
  }

  private final Path directory;
  private final FileChannel lock;

  private ScratchDirectory(Path parent) throws IOException {
    directory = Files.createTempDirectory(parent.toRealPath(), PREFIX);
    OPEN.add(directory);
    lock =
        FileChannel.open(
            directory.resolve("lock"), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE);
    lock.lock();
    Files.createDirectory(store());
  }

  /** Copies a backup into a new directory below a parent. */
  static ScratchDirectory fetch(Backups backups, Backup backup, Path parent, Output output)
      throws IOException {
    ScratchDirectory scratch = new ScratchDirectory(parent);
    ProgressBar progress = new ProgressBar(output, "MiB").alsoInLogs();
    try {
      scratch.deleteAbandoned();
      requireSpace(backup, scratch.store());
      backups.materialise(backup, scratch.store(), progress.ofBytes(backup.bytes()));
      return scratch;
    } catch (IOException | RuntimeException e) {
      scratch.close();
      throw e;
    } finally {
      progress.clear();
    }
  }

  Path store() {
    return directory.resolve("store");
  }

  private void deleteAbandoned() throws IOException {
    try (DirectoryStream<Path> all =
        Files.newDirectoryStream(directory.getParent(), PREFIX + "*")) {
      for (Path other : all) {
        // The store is created after the lock is taken.
        if (Files.isDirectory(other.resolve("store")) && !OPEN.contains(other)) {
          deleteIfUnlocked(other);
        }
      }
    }
  }

  private void deleteIfUnlocked(Path other) throws IOException {
    try {
      if (Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(directory))) {
        try (FileChannel file = FileChannel.open(other.resolve("lock"), StandardOpenOption.WRITE)) {
          if (file.tryLock() != null) {
            FileTrees.delete(other);
          }
        }
      }
    } catch (NoSuchFileException | OverlappingFileLockException e) {
      // Another command is deleting it.
    }
  }

  /** Refuses a backup that does not fit into a directory, counting what is there already. */
  static void requireSpace(Backup backup, Path directory) throws IOException {
    long free =
        Files.getFileStore(directory).getUsableSpace()
            + FileTrees.children(directory).stream()
                .mapToLong(file -> file.toFile().length())
                .sum();
    if (free < backup.bytes()) {
      throw CommandException.refused(
          "cannot restore %s: it needs %s, but only %s are free in %s"
              .formatted(backup.name(), Sizes.text(backup.bytes()), Sizes.text(free), directory));
    }
  }

  @Override
  public void close() throws IOException {
    try (lock) {
      FileTrees.delete(directory);
      OPEN.remove(directory);
    }
  }
}
