package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogCatalog;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.statemachine.store.StoreContents;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * A replica made of a {@link StoreCore} on disk.
 *
 * <p>With {@code flushOnClose} a restart keeps everything and a kill falls back to a copy of the
 * newest snapshot, the oldest store that Ratis can encounter. Without it a restart and a kill are
 * the same: the store reopens with what was flushed.
 */
final class CoreReplica implements Replica {

  /** Tests open hundreds of tiny stores, so large buffers would dominate the cost. */
  static final StoreOptions SMALL =
      StoreOptions.builder().blockCacheBytes(4 << 20).writeBufferBytes(1 << 20).build();

  private final Scratch scratch;
  private final StoreOptions options;
  private Path store;
  private StoreCore core;
  private Optional<Path> snapshot = Optional.empty();

  CoreReplica(Scratch scratch, StoreOptions options) {
    this.scratch = scratch;
    this.options = options;
    this.store = scratch.fresh("store");
    this.core = StoreCore.open(store, options);
  }

  @Override
  public List<AppendOutcome> apply(long term, long index, ByteString command) {
    return core.apply(term, index, command).outcomes();
  }

  @Override
  public void advance(long term, long index) {
    core.advance(term, index);
  }

  @Override
  public long appliedIndex() {
    return core.appliedIndex();
  }

  @Override
  public LogReader reader() {
    return core.reader();
  }

  LogCatalog logs() {
    return core.logs();
  }

  @Override
  public void restart() {
    core.close();
    core = StoreCore.open(store, options);
  }

  @Override
  public void kill() {
    if (options.flushOnClose()) {
      reopen(snapshot);
    } else {
      restart();
    }
  }

  @Override
  public void takeSnapshot() {
    Path taken = scratch.fresh("snapshot");
    core.checkpoint(taken);
    snapshot.ifPresent(FileTrees::delete);
    snapshot = Optional.of(taken);
  }

  @Override
  public void install(Replica other) {
    Path given = ((CoreReplica) other).snapshot.orElseThrow();
    if (other != this) {
      snapshot.ifPresent(FileTrees::delete);
      snapshot = Optional.of(scratch.copy(given));
    }
    reopen(Optional.of(given));
  }

  /** Replaces the store with a copy of another, or with an empty one. */
  private void reopen(Optional<Path> from) {
    core.close();
    FileTrees.delete(store);
    store = from.map(scratch::copy).orElseGet(() -> scratch.fresh("store"));
    core = StoreCore.open(store, options);
  }

  /** Returns a copy of the store, for tests that inspect or corrupt it. */
  Path checkpoint() {
    Path copy = scratch.fresh("checkpoint");
    core.checkpoint(copy);
    return copy;
  }

  @Override
  public Object state(boolean withIndex) {
    Path copy = checkpoint();
    try {
      StoreAudit.Report report = StoreAudit.run(copy);
      assertThat(report.problems()).as("problems that an audit finds").isEmpty();
      Map<String, Map<String, String>> dump = StoreDump.of(copy);
      // Block boundaries depend on when the lists were written; their contents do not.
      dump.keySet().removeAll(Set.of("appends", "by_source", "labels"));
      dump.get("meta").keySet().removeIf(key -> key.matches("04|07.*"));
      List<Record> listed = new ArrayList<>();
      try (StoreContents contents = StoreContents.open(copy, row -> {})) {
        contents.forEachAppend(listed::add);
        contents.forEachVersion(listed::add, (source, gap) -> listed.add(gap));
        contents.forEachPosting(listed::add);
      }
      if (!withIndex) {
        dump.remove("meta");
      }
      return List.of(report.head(), report.chainHash(), dump, listed);
    } finally {
      FileTrees.delete(copy);
    }
  }

  @Override
  public void close() {
    core.close();
  }
}
