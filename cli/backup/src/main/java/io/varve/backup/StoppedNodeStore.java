package io.varve.backup;

import io.varve.node.backup.Copy;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A copy of a stopped node's data, including the entries in its Raft log. */
public final class StoppedNodeStore implements CopiedStore {
  private final Copy copy;

  /**
   * Creates the copy without modifying the node's files.
   *
   * @param scratch the directory for the temporary copy; if empty, the data directory
   * @throws IOException if the path is not a data directory or the node is running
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
