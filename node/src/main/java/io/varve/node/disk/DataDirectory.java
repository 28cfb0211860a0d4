package io.varve.node.disk;

import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * A node's data directory as its operators look at it, whether the node runs or not.
 *
 * @param path where it is; there
 */
public record DataDirectory(Path path) {

  /** Not what a running node tries its disk with: another user may look, whose file that were. */
  private static final String PROBE = "doctor.probe";

  /**
   * Whose data it holds.
   *
   * @param nodeId the node
   * @param clusterId its cluster
   */
  public record Owner(String nodeId, UUID clusterId) {}

  /**
   * Whose data it holds; empty = nobody's yet.
   *
   * @throws IllegalStateException if what says so cannot be understood
   * @throws java.io.UncheckedIOException if it cannot be read
   */
  public Optional<Owner> owner() {
    return NodeIdentity.load(path.resolve("identity"))
        .map(known -> new Owner(known.nodeId(), known.clusterId()));
  }

  /** Whether there is a Raft log, of whomever. */
  public boolean hasHistory() {
    return !FileTrees.children(path.resolve("raft")).isEmpty();
  }

  /**
   * Writes a small file and syncs it, again and again: what every append waits for.
   *
   * @return how long each took, in order
   * @throws IOException if the disk does not take it, or this user may not write here
   */
  public List<Duration> syncs(int times) throws IOException {
    List<Duration> took = new ArrayList<>();
    for (int i = 0; i < times; i++) {
      long began = System.nanoTime();
      DiskProbe.write(path.resolve(PROBE));
      took.add(Duration.ofNanos(System.nanoTime() - began));
    }
    return took;
  }

  /**
   * How much of the file system appends leave free, beside what the merging of files needs.
   *
   * @param configured {@code tuning.diskReserveBytes}; 0 = a part of the file system
   */
  public long reserveBytes(long configured) throws IOException {
    return DiskRoom.reserveBytes(Files.getFileStore(path), configured);
  }

  /** What all its files take. */
  public long bytes() throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }
}
