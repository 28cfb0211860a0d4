package io.varve.node.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.files.PrivateFiles;
import io.varve.node.config.DataLayout;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.SyncedMark;
import io.varve.statemachine.CatalogEntry;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.snapshot.LiveStore;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * Recovers a store from one node's disk alone, by replaying its Raft log onto a copy of its store.
 * The store by itself lacks the entries since its last flush, and those whose commit this node
 * never learned of.
 */
public final class Salvage {
  /** Small, because the node's own store may be open at the same time. */
  private static final StoreOptions OPTIONS =
      StoreOptions.builder().blockCacheBytes(8 << 20).writeBufferBytes(16 << 20).build();

  private final DataLayout layout;
  private final NodeIdentity identity;

  /**
   * The head of each log before the first entry that is not known as committed; empty until then.
   */
  private Map<String, Long> confirmedHeads = Map.of();

  /**
   * Describes a salvaged store.
   *
   * @param unconfirmedFrom per log, the first position that may not have been acknowledged; omits
   *     fully committed logs
   * @param lacks why entries that the node once had are missing; empty if none are
   */
  public record Result(Map<String, Long> unconfirmedFrom, String lacks) {}

  /**
   * Reads the node's identity.
   *
   * @throws IOException if the path is not a node's data directory
   */
  public Salvage(Path dataDirectory) throws IOException {
    layout = new DataLayout(dataDirectory);
    identity =
        NodeIdentity.load(layout.identityFile())
            .orElseThrow(() ->
                new IOException(
                    dataDirectory + " is not a node's data directory: it has no file 'identity'"));
  }

  public String nodeId() {
    return identity.nodeId();
  }

  /** The 16-byte cluster id. */
  public ByteString clusterId() {
    return identity.clusterIdBytes();
  }

  /**
   * Copies a stopped node's store, using hard links where possible.
   *
   * @param copy a directory that does not exist yet; a missing parent is created as private
   * @throws IOException if the node is running
   */
  public void copyStoppedStore(Path copy) throws IOException {
    Path store =
        LiveStore.locate(layout.storeDirectory())
            .orElseThrow(() -> new IOException(layout.directory() + " has no store"));
    try (FileChannel lockFile = FileChannel.open(store.resolve("LOCK"));
        FileLock lock = lockFile.tryLock(0, Long.MAX_VALUE, true)) {
      if (lock == null) {
        throw new IOException(
            "a node is running on "
                + layout.directory()
                + ": stop it, or back it up with --from and --local");
      }
      PrivateFiles.createDirectory(copy.getParent());
      Files.createDirectories(copy);
      for (Path file : FileTrees.children(store)) {
        Path target = copy.resolve(file.getFileName());
        if (file.toString().endsWith(".sst")) {
          FileTrees.linkOrCopy(file, target);
        } else if (!file.endsWith("LOCK")) {
          Files.copy(file, target);
        }
      }
    }
  }

  /**
   * Applies the rest of the node's Raft log to a copy of its store.
   *
   * @param copy replaced by the result
   * @param reader called with the result while it is open
   */
  public Result complete(Path copy, Consumer<LogReader> reader) throws IOException {
    Path generations = copy.resolveSibling(copy.getFileName() + ".salvage");
    try {
      Files.createDirectories(generations);
      FileTrees.rename(copy, generations.resolve("1"));
      try (LiveStore store = LiveStore.open(generations, OPTIONS)) {
        Result result = replay(store);
        reader.accept(store.core().reader());
        store.copyTo(copy);
        return result;
      }
    } finally {
      FileTrees.delete(generations);
    }
  }

  private Result replay(LiveStore store) throws IOException {
    RaftStorageFiles raft = new RaftStorageFiles(layout.raftDirectory(), identity.clusterId());
    if (raft.newestSnapshot() > store.core().appliedIndex()) {
      raft.snapshots().latest().ifPresent(store::replace);
    }
    // Read the marks before the log, since a running node may advance both.
    long synced = SyncedMark.peek(layout.syncedMarkFile());
    long committed = SyncedMark.peek(layout.committedMarkFile());
    StoreCore core = store.core();
    new RaftLogFiles(raft.current())
        .forEachEntry(core.appliedIndex() + 1, entry -> apply(entry, core, committed));
    long had = Math.max(synced, committed);
    return new Result(
        unconfirmedFrom(core),
        core.appliedIndex() >= had
            ? ""
            : "the Raft log of %s once reached index %d, and can be read up to index %d only"
                .formatted(nodeId(), had, core.appliedIndex()));
  }

  private void apply(LogEntryProto entry, StoreCore core, long committed) {
    if (!entry.hasStateMachineLogEntry()) {
      core.advance(entry.getTerm(), entry.getIndex());
      return;
    }
    if (confirmedHeads.isEmpty() && entry.getIndex() > committed) {
      confirmedHeads = heads(core);
    }
    var _ =
        core.apply(
            entry.getTerm(),
            entry.getIndex(),
            UnsafeByteOperations.unsafeWrap(
                entry.getStateMachineLogEntry().getLogData().asReadOnlyByteBuffer()));
  }

  private Map<String, Long> unconfirmedFrom(StoreCore core) {
    Map<String, Long> from = new TreeMap<>();
    if (!confirmedHeads.isEmpty()) {
      heads(core)
          .forEach((log, head) -> {
            long confirmed = confirmedHeads.getOrDefault(log, 0L);
            if (head > confirmed) {
              from.put(log, confirmed + 1);
            }
          });
    }
    return from;
  }

  private static Map<String, Long> heads(StoreCore core) {
    Map<String, Long> heads = new HashMap<>();
    for (CatalogEntry log : core.logs().all()) {
      heads.put(log.name(), core.logs().reader(log).head());
    }
    return heads;
  }
}
