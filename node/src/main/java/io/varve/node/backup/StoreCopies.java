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
 * Makes copies of a node's store and deletes them after use. What a copy shares with the store
 * takes no room until the store has no more use for it. Thread-safe.
 */
public final class StoreCopies implements AutoCloseable {

  /** How many there are at a time. */
  static final int MOST = 2;

  /** How long a majority may take to confirm what was acknowledged. */
  private static final long BARRIER_SECONDS = 10;

  /** A local copy does without, but need not read the Raft log if there is one. */
  private static final long LOCAL_BARRIER_SECONDS = 2;

  private final ClusterNode cluster;
  private final String nodeId;
  private final Path dataDirectory;
  private final Path directory;
  private final AtomicLong number = new AtomicLong();

  private final CopyMaker maker = new CopyMaker();

  private final ExecutorService threads = ThreadPools.bounded("store-copy", MOST, 0);

  /**
   * @param dataDirectory the node's; copies lie in it, and those that are there go
   */
  public StoreCopies(ClusterNode cluster, String nodeId, Path dataDirectory) {
    this.cluster = cluster;
    this.nodeId = nodeId;
    this.dataDirectory = dataDirectory;
    this.directory = new DataLayout(dataDirectory).copiesDirectory();
    FileTrees.delete(directory);
  }

  /**
   * Serves a caller.
   *
   * @param sink takes the answers
   * @param ask asks the caller for its next request
   */
  public CopyCall open(MessageSink<CopyStoreResponse> sink, Runnable ask) {
    return new CopyCall(this, sink, ask);
  }

  /** Runs a caller's work on a thread of its own, if there is one left. */
  void execute(Runnable work) {
    try {
      threads.execute(work);
    } catch (RejectedExecutionException e) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_OVERLOADED,
          threads.isShutdown()
              ? "this node is shutting down"
              : "this node hands out " + MOST + " copies of its store at a time, and does already");
    }
  }

  /** Makes a copy. Blocks. */
  Copy make(BeginCopy asked) throws InterruptedException {
    boolean confirmed =
        awaitAcknowledged(asked.getLocal() ? LOCAL_BARRIER_SECONDS : BARRIER_SECONDS);
    if (!confirmed && !asked.getLocal()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_UNAVAILABLE,
          "no majority confirms what the newest event is; a local copy needs none");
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

  /** Ends every caller's copy. */
  @Override
  public void close() {
    ThreadPools.close(threads);
  }
}
