package io.varve.backup;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;

/**
 * Storage for backups: small files in folders. Thread-safe.
 *
 * <p>Writes are atomic and immediately visible to all readers.
 */
public interface BackupTarget extends AutoCloseable {

  /**
   * A file in a target.
   *
   * @param name the path, {@code FOLDER/NAME}
   * @param bytes the length
   * @param modified the modification time, by the target's clock
   * @param archived whether the file's storage class prevents immediate reads
   */
  record Item(String name, long bytes, Instant modified, boolean archived) {}

  /**
   * Lists a folder's files that are named like Varve's, sorted by name. A missing folder counts as
   * empty.
   */
  List<Item> list(String folder) throws IOException;

  /**
   * Reads a file.
   *
   * @throws NoSuchFileException if the file does not exist
   * @throws BrokenBackupException if the file is archived or unreadable, or cannot be decrypted
   */
  byte[] read(String name) throws IOException;

  /**
   * Creates or replaces a file, which is durable on return.
   *
   * @throws TargetFullException if the target says that it is full
   */
  void write(String name, byte[] content) throws IOException;

  /** Deletes files, ignoring missing ones. */
  void delete(Collection<String> names) throws IOException;

  /** Returns the name under which an operator finds a file. */
  default String storedName(String name) {
    return name;
  }

  /** Returns the target's display name. */
  @Override
  String toString();

  @Override
  default void close() {}
}
