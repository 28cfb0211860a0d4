package io.varve.gateway.identity;

import io.varve.client.internal.files.DurableFiles;
import io.varve.files.PrivateFiles;
import io.varve.text.SavedText;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;

/** Reads and writes private key files. Writes are atomic and use owner-only permissions. */
final class KeyFile {

  private static final int MAX_BYTES = 64 * 1024;

  private KeyFile() {}

  /**
   * Creates a file's missing parent directories with owner-only permissions.
   *
   * @throws IdentityFormatException on failure
   */
  static void makeDirectory(Path file) {
    Path directory = file.toAbsolutePath().normalize().getParent();
    if (directory == null || Files.isDirectory(directory)) {
      return;
    }
    try {
      Files.createDirectories(directory, PrivateFiles.mode(directory, "rwx------"));
    } catch (IOException e) {
      throw new IdentityFormatException("", "cannot create " + directory + ": " + reason(e));
    }
  }

  /**
   * Creates a file.
   *
   * @throws IdentityFormatException if it exists or cannot be written
   */
  static void create(Path file, String text) {
    try {
      Path draft = draft(file);
      try {
        Files.writeString(draft, text, StandardOpenOption.SYNC);
        Files.createLink(file, draft); // Atomic, and fails if the file exists.
      } catch (UnsupportedOperationException e) {
        Files.move(draft, file);
      } finally {
        Files.deleteIfExists(draft);
      }
      DurableFiles.syncName(file);
    } catch (FileAlreadyExistsException e) {
      throw new IdentityFormatException("", file + " already exists and was not overwritten");
    } catch (IOException e) {
      throw new IdentityFormatException("", "cannot write " + file + ": " + reason(e));
    }
  }

  /**
   * Replaces a file's content.
   *
   * @throws IdentityFormatException if the file cannot be written
   */
  static void replace(Path file, String text) {
    try {
      DurableFiles.replace(file, draft(file), text.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new IdentityFormatException("", "cannot write " + file + ": " + reason(e));
    }
  }

  /**
   * Reads a file.
   *
   * @param remedy advice for the error message if the file is missing
   * @throws IdentityFormatException if the file is missing, unreadable or too large
   */
  static String read(Path file, String remedy) {
    try (var in = Files.newInputStream(file)) {
      return SavedText.read(in, MAX_BYTES)
          .orElseThrow(() ->
              new IdentityFormatException("", file + " is larger than " + MAX_BYTES + " bytes"));
    } catch (NoSuchFileException e) {
      throw new IdentityFormatException("", "there is no " + file + ": " + remedy);
    } catch (IOException e) {
      throw new IdentityFormatException("", "cannot read " + file + ": " + reason(e));
    }
  }

  /** Returns a file's permissions, such as {@code rw-r--r--}, if it is world-readable. */
  static Optional<String> readByAll(Path file) {
    try {
      if (Files.exists(file)
          && Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ)) {
        return Optional.of(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)));
      }
    } catch (IOException | UnsupportedOperationException e) {
      // Without POSIX permissions there is nothing to report.
    }
    return Optional.empty();
  }

  private static Path draft(Path file) throws IOException {
    Path directory = file.toAbsolutePath().normalize().getParent();
    if (directory == null) {
      throw new NoSuchFileException(file.toString());
    }
    // Has mode 0600 on POSIX file systems.
    return Files.createTempFile(directory, ".keys-", ".new");
  }

  private static String reason(IOException e) {
    return e.getClass().getSimpleName() + ": " + e.getMessage();
  }
}
