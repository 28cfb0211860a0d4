package io.varve.statemachine.model;

import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * A temporary directory that is deleted on close.
 *
 * <p>Uses tmpfs where available: the tests open thousands of stores, each with several fsyncs, and
 * none depends on disk durability.
 */
final class Scratch implements AutoCloseable {

  private static final Path IN_MEMORY = Path.of("/dev/shm");

  private final Path root;
  private int places;

  Scratch() {
    try {
      root =
          Files.isWritable(IN_MEMORY)
              ? Files.createTempDirectory(IN_MEMORY, "varve-spec-")
              : Files.createTempDirectory("varve-spec-");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** A path in here that does not exist yet. */
  Path fresh(String name) {
    return root.resolve(name + "-" + places++);
  }

  /** Copies a flat directory to a new path. */
  Path copy(Path directory) {
    Path target = fresh("copy");
    try (Stream<Path> files = Files.list(directory)) {
      Files.createDirectory(target);
      for (Path file : files.toList()) {
        Files.copy(file, target.resolve(file.getFileName()));
      }
      return target;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    FileTrees.delete(root);
  }
}
