package io.varve.node.disk;

import io.varve.node.scheduling.Time;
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
 * Diagnostic access to the data directory of a running or stopped node.
 *
 * @param path an existing directory
 */
public record DataDirectory(Path path) {

  /** Differs from the node's own probe file, because another user may create this one. */
  private static final String PROBE = "doctor.probe";

  /** The node and cluster that the data belongs to. */
  public record Owner(String nodeId, UUID clusterId) {}

  /**
   * Reads the owner from the identity file; empty if there is no such file.
   *
   * @throws IllegalStateException if the file cannot be parsed
   * @throws java.io.UncheckedIOException if it cannot be read
   */
  public Optional<Owner> owner() {
    return NodeIdentity.load(path.resolve("identity"))
        .map(known -> new Owner(known.nodeId(), known.clusterId()));
  }

  /** Whether the directory holds a Raft log of any cluster. */
  public boolean hasHistory() {
    return !FileTrees.children(path.resolve("raft")).isEmpty();
  }

  /**
   * Measures fsync latency, which every append pays, by repeatedly writing a small file.
   *
   * @return the duration of each write, in order
   * @throws IOException if a write fails or is not permitted
   */
  public List<Duration> syncs(int times) throws IOException {
    List<Duration> took = new ArrayList<>();
    for (int i = 0; i < times; i++) {
      long began = Time.SYSTEM.nanoTime();
      DiskProbe.write(path.resolve(PROBE));
      took.add(Duration.ofNanos(Time.SYSTEM.nanoTime() - began));
    }
    return took;
  }

  /**
   * The disk space that appends leave free, in addition to what compaction needs.
   *
   * @param configured {@code tuning.diskReserveBytes}; 0 = a fraction of the file system
   */
  public long reserveBytes(long configured) throws IOException {
    return DiskSpaceMonitor.reserveBytes(Files.getFileStore(path), configured);
  }

  /** The total size of all files. */
  public long bytes() throws IOException {
    try (Stream<Path> files = Files.walk(path)) {
      return files.mapToLong(file -> file.toFile().length()).sum();
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }
}
