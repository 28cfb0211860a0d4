package io.varve.client.localfirst;

import io.varve.client.internal.files.DurableFiles;
import io.varve.files.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;

/** Files that only their owner may read (mode 600, where the file system has such modes). */
final class OwnerOnlyFiles {

  private OwnerOnlyFiles() {}

  /** Creates an empty file unless it exists. */
  static void make(Path file) throws IOException {
    try {
      Files.createFile(file, mode(file));
    } catch (FileAlreadyExistsException e) {
      // Expected on every start but the first.
    }
  }

  /** Writes a file atomically and durably. */
  static void write(Path file, String text) throws IOException {
    DurableFiles.replace(file, text.getBytes(StandardCharsets.UTF_8), mode(file));
  }

  private static FileAttribute<?>[] mode(Path file) {
    return PrivateFiles.mode(file, "rw-------");
  }
}
