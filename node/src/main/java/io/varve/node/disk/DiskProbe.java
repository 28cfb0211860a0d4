package io.varve.node.disk;

import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Tests a disk by writing, syncing and deleting a small file. Blocks if the disk hangs. */
public final class DiskProbe {

  private static final int BYTES = 4096;

  private DiskProbe() {}

  /** Returns why the directory is unwritable; empty if it is writable. */
  public static Optional<String> failure(Path directory) {
    try {
      write(directory.resolve("raft-meta.probe"));
      return Optional.empty();
    } catch (IOException e) {
      return Optional.of("nothing can be written in " + directory + ": " + e.getMessage());
    }
  }

  /** Writes a small file, syncs and deletes it. */
  static void write(Path file) throws IOException {
    try {
      FileTrees.overwrite(file, new byte[BYTES]);
    } catch (UncheckedIOException e) {
      throw e.getCause();
    } finally {
      Files.deleteIfExists(file);
    }
  }
}
