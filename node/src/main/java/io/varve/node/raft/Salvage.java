package io.varve.node.raft;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.varve.node.config.DataLayout;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.disk.SyncedMark;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogEntry;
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
 * Makes a store of everything that one node has on its disk, without asking any other: a copy of
 * its store, with the rest of its Raft log applied. The store alone lacks what came since its last
 * flush, and what was acknowledged without this node hearing of it.
 */
public final class Salvage {
  /** Small: it may run beside the node's own store. */
  private static final StoreOptions OPTIONS =
      StoreOptions.defaults().withBlockCacheBytes(8 << 20).withWriteBufferBytes(16 << 20);

  private final DataLayout layout;
  private final NodeIdentity identity;

  /**
   * The head of each log before the first entry that is not known as committed; empty until then.
   */
  private Map<String, Long> confirmedHeads = Map.of();

  /**
   * What is known of a salvaged store.
   *
   * @param unconfirmedFrom by log, from which position on events may not have been acknowledged;
   *     lacks the logs whose events were all committed
   * @param lacks why it lacks entries that the node once had; empty = it lacks none
   */
  public record Result(Map<String, Long> unconfirmedFrom, String lacks) {}

  /**
   * Looks at a node's data directory.
   *
   * @throws IOException if it is none
   */
  public Salvage(Path dataDirectory) throws IOException {
    layout = new DataLayout(dataDirectory);
    identity =
        NodeIdentity.load(layout.identityFile())
            .orElseThrow(
                () ->
                    new IOException(
                        dataDirectory + " is no node's data directory: it has no file 'identity'"));
  }

  /** The id of the node. */
  public String nodeId() {
    return identity.nodeId();
  }

  /** The id of its cluster, 16 bytes. */
  public ByteString clusterId() {
    return identity.clusterIdBytes();
  }

  /**
   * Copies the store of a node that does not run, by hard links where possible.
   *
   * @param copy a directory that does not exist
   * @throws IOException if the node runs
   */
  public void copyStoppedStore(Path copy) throws IOException {
    Path store =
        LiveStore.locate(layout.storeDirectory())
            .orElseThrow(() -> new IOException(layout.directory() + " has no store"));
    try (FileChannel lockFile = FileChannel.open(store.resolve("LOCK"));
        FileLock lock = lockFile.tryLock(0, Long.MAX_VALUE, true)) {
      if (lock == null) {
        throw new IOException(
            "a node runs on "
                + layout.directory()
                + ": stop it, or back it up with --from and --local");
      }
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
   * @param copy the copy; replaced by the result
   * @param reader is shown the result while it is open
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
    // Read first: a node that runs may write more, but has then had no less.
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
    var unused =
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
          .forEach(
              (log, head) -> {
                long confirmed = confirmedHeads.getOrDefault(log, 0L);
                if (head > confirmed) {
                  from.put(log, confirmed + 1);
                }
              });
    }
    return from;
  }

  private static Map<String, Long> heads(StoreCore core) {
    Map<String, Long> heads = new HashMap<>(Map.of(LogNames.DEFAULT, core.reader().head()));
    for (LogEntry log : core.logs().list("", "", Integer.MAX_VALUE)) {
      heads.put(log.name(), core.logs().reader(log).head());
    }
    return heads;
  }
}
