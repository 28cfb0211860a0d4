package io.varve.client.projections;

import io.varve.client.internal.files.DurableFiles;
import io.varve.files.PrivateFiles;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * Keeps checkpoints in a directory, one file per projection. Events are applied at least once. Only
 * one process at a time may use a directory. Thread-safe.
 *
 * <p>Each commit replaces the whole file atomically and fsyncs both the file and the directory,
 * which costs a few milliseconds per batch.
 */
public final class FileCheckpointStore extends LocalStore implements AutoCloseable {

  private static final int MAX_BYTES = 64 << 20;
  private static final String SUFFIX = ".checkpoint";

  /** A file of its own, so that earlier releases can still read the checkpoint. */
  private static final String SELECTION_SUFFIX = ".selection";

  private final Path directory;
  private final FileChannel lockFile;

  private FileCheckpointStore(Path directory, FileChannel lockFile) {
    this.directory = directory;
    this.lockFile = lockFile;
  }

  /**
   * Opens a directory, which is created if missing.
   *
   * @throws CheckpointStoreException if it cannot be used, or another store uses it
   */
  public static FileCheckpointStore open(Path directory) {
    try {
      PrivateFiles.createDirectory(directory);
      FileChannel channel =
          FileChannel.open(
              directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
      try {
        FileLock lock = channel.tryLock();
        if (lock != null) {
          return new FileCheckpointStore(directory, channel);
        }
      } catch (OverlappingFileLockException e) {
        // Another store in this process holds the lock.
      } catch (IOException | RuntimeException e) {
        channel.close();
        throw e;
      }
      channel.close();
      throw new CheckpointStoreException("another store uses " + directory, null);
    } catch (IOException e) {
      throw new CheckpointStoreException("cannot use " + directory + ": " + e, e);
    }
  }

  /** Releases the directory lock. Idempotent. Later commits fail. */
  @Override
  public void close() {
    try {
      lockFile.close();
    } catch (IOException e) {
      throw new CheckpointStoreException("cannot unlock " + directory, e);
    }
  }

  private Path file(String projection) {
    return directory.resolve(projection + SUFFIX);
  }

  @Override
  Optional<LocalProjection> load(String projection) {
    requireOpen();
    Path file = file(projection);
    try {
      if (Files.exists(file) && Files.size(file) > MAX_BYTES) {
        throw new CheckpointStoreException(
            file + " has more than " + MAX_BYTES + " bytes: it is not a checkpoint file", null);
      }
      return Optional.of(CheckpointFormat.decode(file, Files.readAllBytes(file)));
    } catch (NoSuchFileException e) {
      return Optional.empty();
    } catch (IOException e) {
      throw new CheckpointStoreException("cannot read " + file + ": " + e, e);
    }
  }

  @Override
  void store(String projection, LocalProjection changed) {
    requireOpen();
    Path file = file(projection);
    try {
      DurableFiles.replace(file, CheckpointFormat.encode(changed));
    } catch (IOException e) {
      throw new CheckpointStoreException("cannot write " + file + ": " + e, e);
    }
  }

  @Override
  String loadSelection(String key) {
    Path file = directory.resolve(key + SELECTION_SUFFIX);
    try {
      return Files.exists(file) ? Files.readString(file) : "";
    } catch (IOException e) {
      throw new CheckpointStoreException("cannot read " + file + ": " + e, e);
    }
  }

  @Override
  void storeSelection(String key, String selection) {
    requireOpen();
    Path file = directory.resolve(key + SELECTION_SUFFIX);
    try {
      DurableFiles.replace(file, selection.getBytes(StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new CheckpointStoreException("cannot write " + file + ": " + e, e);
    }
  }

  private void requireOpen() {
    if (!lockFile.isOpen()) {
      throw new CheckpointStoreException("the store of " + directory + " was closed", null);
    }
  }
}
