package io.varve.client.internal.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/** Writes small files atomically: a crash leaves either the old or the new content. */
public final class DurableFiles {

  /** The suffix of the temporary file, which a crash may leave behind. */
  private static final String SUCCESSOR = ".next";

  private DurableFiles() {}

  /**
   * Creates or replaces a file and syncs it to disk. Not safe for concurrent writers of the same
   * file.
   *
   * @param attributes set when the file is created
   * @throws IOException if writing fails. The old content remains, unless only the directory sync
   *     failed
   */
  public static void replace(Path file, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    replace(file, file.resolveSibling(file.getFileName() + SUCCESSOR), content, attributes);
  }

  /**
   * Replaces a file that may have concurrent writers.
   *
   * @param next the temporary file; on the same file system and unique to this writer
   */
  public static void replace(Path file, Path next, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    if (attributes.length > 0) {
      // A file left by a crash would keep its old attributes.
      Files.deleteIfExists(next);
    }
    try (FileChannel out =
        FileChannel.open(
            next,
            Set.of(
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE,
                StandardOpenOption.TRUNCATE_EXISTING),
            attributes)) {
      ByteBuffer bytes = ByteBuffer.wrap(content);
      while (bytes.hasRemaining()) {
        out.write(bytes);
      }
      out.force(true);
    }
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    syncName(file);
  }

  /** Syncs the parent directory, making the file's directory entry durable. */
  public static void syncName(Path file) throws IOException {
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null || !hasPosixModes(file)) {
      return; // Windows cannot open a directory, and need not.
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Whether the file system supports POSIX permissions; Windows does not. */
  public static boolean hasPosixModes(Path file) {
    return file.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
