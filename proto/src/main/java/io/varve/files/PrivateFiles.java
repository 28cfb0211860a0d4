package io.varve.files;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;

/**
 * Creates files and directories that give no access to anyone but their owner and group. Existing
 * ones are not changed, and file systems without POSIX permissions use their defaults.
 *
 * <p>The mode is passed to the call that creates them. A later chmod would leave them open for a
 * moment, ignore the umask, and clear an inherited setgid bit.
 */
public final class PrivateFiles {

  private PrivateFiles() {}

  /**
   * Creates a directory unless it exists. Missing parents get the default mode, because other users
   * may need to pass through them. Safe for concurrent callers.
   */
  public static void createDirectory(Path directory) throws IOException {
    if (Files.isDirectory(directory)) {
      return;
    }
    Path parent = directory.getParent();
    if (parent != null && directory.endsWith(".")) {
      createDirectory(parent);
      return;
    }
    if (parent != null) {
      Files.createDirectories(parent);
    }
    Files.createDirectories(directory, mode(directory, "rwxrwx---"));
  }

  /** Opens a file, which is private if the options create it. */
  public static FileChannel open(Path file, OpenOption... options) throws IOException {
    return FileChannel.open(file, Set.of(options), mode(file, "rw-rw----"));
  }

  /** Returns the attributes that create a path with permissions such as {@code rw-------}. */
  public static FileAttribute<?>[] mode(Path path, String permissions) {
    return path.getFileSystem().supportedFileAttributeViews().contains("posix")
        ? new FileAttribute<?>[] {
          PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions))
        }
        : new FileAttribute<?>[0];
  }
}
