package io.varve.statemachine;

import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.LongConsumer;

/** A file whose content can be verified against checksums taken when it was written. */
public interface CheckedFile {

  /** The file's path. The file may have been deleted since. */
  Path path();

  /**
   * Reads the whole file and verifies it.
   *
   * @param onRead called with the size in bytes of each chunk read; may block to throttle the
   *     check, or throw to abort it
   * @throws CorruptStoreException if the content is corrupt or unreadable
   * @throws NoSuchFileException if the file was deleted
   * @throws IOException if the file cannot be opened, which does not imply corruption
   */
  void check(LongConsumer onRead) throws IOException;
}
