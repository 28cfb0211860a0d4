package io.varve.node.backup;

import io.varve.node.config.DataLayout;
import io.varve.node.raft.Salvage;
import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.StoreCopy;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * A copy of a node's store, until it is closed.
 *
 * @param directory where its files are
 * @param description what it is a copy of, and its files
 */
public record Copy(Path directory, StoreCopy description) implements AutoCloseable {

  /**
   * Copies everything that a stopped node has, its Raft log included.
   *
   * @param scratch where the copy is to lie; empty = in the data directory, where it shares the
   *     store's files and takes next to no room
   * @param wanted which of its events to return with the description
   * @throws IOException if this is no node's directory, or the node runs
   */
  public static Copy ofStoppedNode(Path dataDirectory, Optional<Path> scratch, BeginCopy wanted)
      throws IOException {
    Salvage salvage = new Salvage(dataDirectory);
    Path files =
        scratch
            .orElse(new DataLayout(dataDirectory).copiesDirectory())
            .resolve("varve-" + UUID.randomUUID());
    try {
      salvage.copyStoppedStore(files);
      StoreCopy.Builder known = CopyMaker.salvage(salvage, files, wanted);
      return new CopyMaker()
          .describe(
              files,
              known.setNodeId(salvage.nodeId()).setClusterId(salvage.clusterId()),
              Instant.now());
    } catch (IOException | RuntimeException e) {
      FileTrees.delete(files);
      throw e;
    }
  }

  @Override
  public void close() {
    FileTrees.delete(directory);
  }
}
