package io.varve.node.config;

import java.nio.file.Path;

/** Where a node keeps what, below its data directory. */
public record DataLayout(Path directory) {
  public Path identityFile() {
    return directory.resolve("identity");
  }

  public Path syncedMarkFile() {
    return directory.resolve("raft-synced");
  }

  public Path committedMarkFile() {
    return directory.resolve("raft-committed");
  }

  /** There once a leader has contradicted what this node knew as committed; says how. */
  public Path divergedFile() {
    return directory.resolve("diverged");
  }

  public Path raftDirectory() {
    return directory.resolve("raft");
  }

  public Path storeDirectory() {
    return directory.resolve("store");
  }

  /** Where copies for backups lie: on the store's file system. */
  public Path copiesDirectory() {
    return directory.resolve("copies");
  }

  /**
   * In the directory of a store's generation: up to which position of the default log its files are
   * purged.
   */
  public static Path purgedFile(Path generation) {
    return generation.resolve("varve-purged");
  }

  /** In the same directory: how many bytes have expired since its tables were last compacted. */
  public static Path expiredBytesFile(Path generation) {
    return generation.resolve("varve-expired");
  }
}
