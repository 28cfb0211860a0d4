package io.varve.node.config;

import java.nio.file.Path;

/** The paths within a node's data directory. */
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

  /** Exists once a leader has contradicted a committed entry; describes the conflict. */
  public Path divergedFile() {
    return directory.resolve("diverged");
  }

  public Path raftDirectory() {
    return directory.resolve("raft");
  }

  public Path storeDirectory() {
    return directory.resolve("store");
  }

  /** Holds store copies for backups, on the store's file system. */
  public Path copiesDirectory() {
    return directory.resolve("copies");
  }

  /** Records up to which position of the default log a store generation's files are purged. */
  public static Path purgedFile(Path generation) {
    return generation.resolve("varve-purged");
  }

  /** Records how many bytes have expired since a store generation was last compacted. */
  public static Path expiredBytesFile(Path generation) {
    return generation.resolve("varve-expired");
  }
}
