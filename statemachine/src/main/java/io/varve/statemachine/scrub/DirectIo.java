package io.varve.statemachine.scrub;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/** Opens files with {@code O_DIRECT}, so that reads see the disk and not the page cache. */
final class DirectIo {
  private static final OpenOption DIRECT = directOption();

  private DirectIo() {}

  /** Opens a file for reading; through the page cache if its file system has no direct I/O. */
  static FileChannel open(Path path) throws IOException {
    try {
      return FileChannel.open(path, StandardOpenOption.READ, DIRECT);
    } catch (UnsupportedOperationException | FileSystemException _) {
      return FileChannel.open(path, StandardOpenOption.READ);
    }
  }

  /** By name, because javac's warning of this class cannot be suppressed. */
  private static OpenOption directOption() {
    try {
      return (OpenOption)
          Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT").get(null);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("Varve needs the module jdk.unsupported", e);
    }
  }
}
