package io.varve.backup;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;

/**
 * Where backups lie: small files in folders, one level deep. Thread-safe.
 *
 * <p>What was written is seen by everybody from then on, whole or not at all.
 */
public interface BackupTarget extends AutoCloseable {

  /**
   * A file of a target.
   *
   * @param name its folder and name, {@code FOLDER/NAME}
   * @param bytes its length
   * @param modified when it was last written, by the target's clock
   * @param archived whether it is in a storage class from which it cannot be read at once
   */
  record Item(String name, long bytes, Instant modified, boolean archived) {}

  /** The files of a folder, by name; none if there is no such folder. */
  List<Item> list(String folder) throws IOException;

  /**
   * Reads a file.
   *
   * @throws NoSuchFileException if there is none of that name
   * @throws BrokenBackupException if it is archived
   */
  byte[] read(String name) throws IOException;

  /** Writes a file, or replaces it. It is durable when this returns. */
  void write(String name, byte[] content) throws IOException;

  /** Deletes files; one that is not there is as good as deleted. */
  void delete(Collection<String> names) throws IOException;

  /** What people call it. */
  @Override
  String toString();

  @Override
  default void close() {}
}
