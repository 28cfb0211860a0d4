package io.varve.client.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.util.Set;

/** Writes small files so that a crash leaves the old content or the new one, and never a part. */
public final class DurableFiles {

  /** What is being written has the file's name and this; a crash may leave it there. */
  private static final String SUCCESSOR = ".next";

  private DurableFiles() {}

  /**
   * Makes a file, or replaces all that is in it. When this returns it is on disk. Nobody else may
   * write the same file meanwhile.
   *
   * @param attributes the file's, from its beginning on
   * @throws IOException if it cannot be written: the old content is still there, unless only the
   *     directory could not be written to disk
   */
  public static void replace(Path file, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    replace(file, file.resolveSibling(file.getFileName() + SUCCESSOR), content, attributes);
  }

  /**
   * The same, for a file that several may write at once.
   *
   * @param next where the content is until it is whole: on the same file system, and this writer's
   *     own
   */
  public static void replace(Path file, Path next, byte[] content, FileAttribute<?>... attributes)
      throws IOException {
    if (attributes.length > 0) {
      // One that a crash has left may have others, and would keep them.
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

  /** Makes a file's name as durable as its content. */
  public static void syncName(Path file) throws IOException {
    Path directory = file.toAbsolutePath().getParent();
    if (directory == null || !hasPosixModes(file)) {
      return; // Windows cannot open a directory, and need not.
    }
    try (FileChannel channel = FileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /** Whether a file's system has modes such as 600; Windows has none. */
  public static boolean hasPosixModes(Path file) {
    return file.getFileSystem().supportedFileAttributeViews().contains("posix");
  }
}
