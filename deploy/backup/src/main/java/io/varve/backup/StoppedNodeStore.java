package io.varve.backup;

import io.varve.node.backup.Copy;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Everything that a stopped node has in its data directory, its Raft log included. */
public final class StoppedNodeStore implements CopiedStore {
  private final Copy copy;

  /**
   * Makes the copy; the node's own files stay as they are.
   *
   * @param scratch where it lies meanwhile; empty = in the data directory
   * @throws IOException if this is no node's directory, or the node runs
   */
  public StoppedNodeStore(Path dataDirectory, Optional<Path> scratch) throws IOException {
    this.copy = Copy.ofStoppedNode(dataDirectory, scratch, BEGIN);
  }

  @Override
  public StoreCopy description() {
    return copy.description();
  }

  @Override
  public InputStream open(StoreFile file) throws IOException {
    return Files.newInputStream(copy.directory().resolve(file.getName()));
  }

  @Override
  public void close() {
    copy.close();
  }
}
