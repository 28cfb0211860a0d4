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
 * A copy of a node's store, deleted on close.
 *
 * @param root what to delete: {@code directory} or its parent
 * @param directory the location of its files
 * @param description its metadata and file list
 */
public record Copy(Path root, Path directory, StoreCopy description) implements AutoCloseable {

  /**
   * Copies a stopped node's data, including the entries in its Raft log.
   *
   * @param scratch the copy's parent directory; empty = the data directory, where the copy shares
   *     the store's files and needs almost no space
   * @param wanted the events to return with the description
   * @throws IOException if this is not a data directory, or the node is running
   */
  public static Copy ofStoppedNode(Path dataDirectory, Optional<Path> scratch, BeginCopy wanted)
      throws IOException {
    Salvage salvage = new Salvage(dataDirectory);
    Path root =
        scratch
            .orElse(new DataLayout(dataDirectory).copiesDirectory())
            .resolve("varve-" + UUID.randomUUID());
    // Salvaging replaces this directory and writes beside it, so the parent must be private.
    Path files = root.resolve("store");
    try {
      salvage.copyStoppedStore(files);
      StoreCopy.Builder known = CopyMaker.salvage(salvage, files, wanted);
      known.setNodeId(salvage.nodeId()).setClusterId(salvage.clusterId());
      return new Copy(
          root, files, new CopyMaker().describe(files, known, Instant.now()).description());
    } catch (IOException | RuntimeException e) {
      FileTrees.delete(root);
      throw e;
    }
  }

  @Override
  public void close() {
    FileTrees.delete(root);
  }
}
