package io.varve.statemachine.snapshot;

import com.google.common.io.ByteStreams;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Syncs, renames, links and deletes files and directory trees. I/O errors are unchecked.
 *
 * <p>Writes and syncs ignore interrupts, which callers would take for disk failures. That is why
 * they use {@link AsynchronousFileChannel#force}: it blocks like that of a {@link FileChannel}, but
 * an interrupt does not close the file.
 */
public final class FileTrees {

  /** Replaces the length of a file whose sync failed. */
  private static final Long LOST = -1L;

  private FileTrees() {}

  /** The entries of a directory, sorted by name; empty when it does not exist. */
  public static List<Path> children(Path directory) {
    List<Path> children = new ArrayList<>();
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
      stream.forEach(children::add);
    } catch (NoSuchFileException e) {
      return children;
    } catch (DirectoryIteratorException e) {
      throw new UncheckedIOException(e.getCause());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    children.sort(null);
    return children;
  }

  static void createDirectories(Path directory) {
    try {
      Files.createDirectories(directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Deletes a file or a whole tree; does nothing when it does not exist. */
  public static void delete(Path root) {
    if (Files.exists(root, LinkOption.NOFOLLOW_LINKS)) {
      walk(root, (file, attributes) -> Files.deleteIfExists(file), Files::deleteIfExists);
    }
  }

  /** Syncs every file and directory of a tree, children before their directory. */
  public static void sync(Path root) {
    sync(root, new HashMap<>());
  }

  /**
   * Syncs a tree, skipping files whose length is unchanged since their last sync. A failure is
   * permanent: the kernel drops the unwritten pages, so a retry would falsely succeed.
   *
   * @param durable each file's length at its last sync; updated by this call
   */
  static void sync(Path root, Map<Path, Long> durable) {
    walk(
        root,
        (file, attributes) -> {
          if (!Objects.equals(durable.get(file), attributes.size())) {
            force(file, StandardOpenOption.WRITE, attributes.size(), durable);
          }
        },
        directory -> force(directory, StandardOpenOption.READ, 0, durable));
  }

  private interface FileAction {
    void accept(Path file, BasicFileAttributes attributes) throws IOException;
  }

  private interface DirectoryAction {
    void accept(Path directory) throws IOException;
  }

  /** Visits a tree, children before their directory. */
  private static void walk(Path root, FileAction onFile, DirectoryAction onDirectory) {
    try {
      Files.walkFileTree(
          root,
          new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
                throws IOException {
              onFile.accept(file, attributes);
              return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path directory, @Nullable IOException e)
                throws IOException {
              if (e != null) {
                throw e;
              }
              onDirectory.accept(directory);
              return FileVisitResult.CONTINUE;
            }
          });
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void force(
      Path path, StandardOpenOption access, long bytes, Map<Path, Long> durable)
      throws IOException {
    if (LOST.equals(durable.get(path))) {
      throw new IOException(path + " failed an earlier fsync");
    }
    try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(path, access)) {
      durable.put(path, LOST);
      channel.force(true);
      durable.put(path, bytes);
    }
  }

  /** Makes a directory's entries durable. */
  public static void syncDirectory(Path directory) {
    try (AsynchronousFileChannel channel =
        AsynchronousFileChannel.open(directory, StandardOpenOption.READ)) {
      channel.force(true);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Renames atomically and makes both directories' entries durable. */
  public static void rename(Path from, Path to) {
    try {
      Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Path target = to.toAbsolutePath().getParent();
    Path source = from.toAbsolutePath().getParent();
    if (target != null) {
      syncDirectory(target);
    }
    if (source != null && !source.equals(target)) {
      syncDirectory(source);
    }
  }

  /** Replaces a small file, or creates it, atomically and durably. */
  public static void write(Path file, String text) {
    Path temporary = file.resolveSibling(file.getFileName() + ".new");
    overwrite(temporary, text.getBytes(StandardCharsets.UTF_8));
    rename(temporary, file);
  }

  /** Writes a small file in place, and syncs its content but not its directory. */
  public static void overwrite(Path file, byte[] content) {
    // Opened first: fsync need not report an error that is older than its descriptor.
    try (AsynchronousFileChannel channel =
            AsynchronousFileChannel.open(
                file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        OutputStream out = new FileOutputStream(file.toFile())) {
      out.write(content);
      channel.force(true);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Hard-links an immutable file, or copies it if linking fails. */
  public static void linkOrCopy(Path from, Path to) {
    try {
      try {
        Files.createLink(to, from);
      } catch (IOException | UnsupportedOperationException e) {
        Files.copy(from, to);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Copies the first bytes of a file that may be growing. */
  static void copyStart(Path from, Path to, long bytes) {
    try (InputStream source = Files.newInputStream(from)) {
      long copied = Files.copy(ByteStreams.limit(source, bytes), to);
      if (copied < bytes) {
        throw new IOException(from + " ends at " + copied + ", before " + bytes);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
