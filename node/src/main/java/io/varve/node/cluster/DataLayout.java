package io.varve.node.cluster;

import java.nio.file.Path;

/** Where a node keeps what, below its data directory. */
record DataLayout(Path directory) {
  Path identityFile() {
    return directory.resolve("identity");
  }

  Path syncedMarkFile() {
    return directory.resolve("raft-synced");
  }

  Path committedMarkFile() {
    return directory.resolve("raft-committed");
  }

  /** There once a leader has contradicted what this node knew as committed; says how. */
  Path divergedFile() {
    return directory.resolve("diverged");
  }

  Path raftDirectory() {
    return directory.resolve("raft");
  }

  Path storeDirectory() {
    return directory.resolve("store");
  }
}
