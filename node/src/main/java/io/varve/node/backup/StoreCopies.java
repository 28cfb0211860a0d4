package io.varve.node.backup;

import io.varve.node.cluster.ClusterNode;
import io.varve.node.config.DataLayout;
import io.varve.node.raft.Salvage;
import io.varve.node.read.MessageSink;
import io.varve.node.scheduling.ThreadPools;
import io.varve.node.wire.ErrorException;
import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.CopyStoreResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.StoreCopy;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Creates copies of a node's store and deletes them after use. Files shared with the store need no
 * extra disk space until the store deletes them. Thread-safe.
 */
public final class StoreCopies implements AutoCloseable {

  /** The maximum number of concurrent copies. */
  static final int MAX_COPIES = 2;

  /** The timeout of the read barrier before a copy. */
  private static final long BARRIER_SECONDS = 10;

  /** A local copy needs no barrier, but a successful one avoids reading the Raft log. */
  private static final long LOCAL_BARRIER_SECONDS = 2;

  private final ClusterNode cluster;
  private final String nodeId;
  private final Path dataDirectory;
  private final Path directory;
  private final AtomicLong number = new AtomicLong();

  private final CopyMaker maker = new CopyMaker();

  private final ExecutorService threads = ThreadPools.bounded("store-copy", MAX_COPIES, 0);

  /** Deletes leftover copies from the node's data directory. */
  public StoreCopies(ClusterNode cluster, String nodeId, Path dataDirectory) {
    this.cluster = cluster;
    this.nodeId = nodeId;
    this.dataDirectory = dataDirectory;
    this.directory = new DataLayout(dataDirectory).copiesDirectory();
    FileTrees.delete(directory);
  }

  /**
   * Opens a call.
   *
   * @param sink receives the responses
   * @param ask requests the caller's next message
   */
  public CopyCall open(MessageSink<CopyStoreResponse> sink, Runnable ask) {
    return new CopyCall(this, sink, ask);
  }

  /** Runs a call on its own thread; throws OVERLOADED if none is free. */
  void execute(Runnable work) {
    try {
      threads.execute(work);
    } catch (RejectedExecutionException e) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_OVERLOADED,
          threads.isShutdown()
              ? "this node is shutting down"
              : "too many concurrent copies of this node's store (limit " + MAX_COPIES + ")");
    }
  }

  /** Makes a copy. Blocks. */
  Copy make(BeginCopy asked) throws InterruptedException {
    boolean confirmed =
        awaitAcknowledged(asked.getLocal() ? LOCAL_BARRIER_SECONDS : BARRIER_SECONDS);
    if (!confirmed && !asked.getLocal()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_UNAVAILABLE,
          "no majority confirmed the newest event; a local copy does not need a majority");
    }
    Path files = directory.resolve(Long.toString(number.incrementAndGet()));
    try {
      cluster.copyStore(files);
      StoreCopy.Builder known =
          confirmed
              ? StoreCopy.newBuilder()
              : CopyMaker.salvage(new Salvage(dataDirectory), files, asked);
      return maker.describe(
          files,
          known.setNodeId(nodeId).setClusterId(cluster.clusterId()),
          cluster.clock().instant());
    } catch (IOException e) {
      FileTrees.delete(files);
      throw new UncheckedIOException(e);
    } catch (RuntimeException e) {
      FileTrees.delete(files);
      throw e;
    }
  }

  /** Whether a majority confirms in time that this node has applied all that was acknowledged. */
  private boolean awaitAcknowledged(long seconds) throws InterruptedException {
    try {
      cluster.readBarrier().get(seconds, TimeUnit.SECONDS);
      return true;
    } catch (ExecutionException | TimeoutException e) {
      return false;
    }
  }

  /** Aborts all running copies. */
  @Override
  public void close() {
    ThreadPools.close(threads);
  }
}
