package io.varve.node.disk;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Tries whether a disk takes a small file: written, synced, deleted. Blocks while the disk does.
 */
public final class DiskProbe {

  private static final int BYTES = 4096;

  private DiskProbe() {}

  /** Why nothing can be written in a directory; empty when it can. */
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
    try (FileChannel channel =
        FileChannel.open(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      ByteBuffer zeros = ByteBuffer.allocate(BYTES);
      while (zeros.hasRemaining()) {
        channel.write(zeros);
      }
      channel.force(true);
    } finally {
      Files.deleteIfExists(file);
    }
  }
}
