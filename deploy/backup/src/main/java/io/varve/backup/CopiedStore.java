package io.varve.backup;

import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import java.io.IOException;
import java.io.InputStream;

/** A consistent copy of a node's store, for as long as it is open. For one thread at a time. */
public interface CopiedStore extends AutoCloseable {

  /** What it is a copy of, and its files. */
  StoreCopy description();

  /** Reads a file from its begin. To be read to its end, or closed, before another is opened. */
  InputStream open(StoreFile file) throws IOException;

  /** Gives the copy up. */
  @Override
  void close();
}
