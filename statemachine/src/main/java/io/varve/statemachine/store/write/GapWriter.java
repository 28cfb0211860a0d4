package io.varve.statemachine.store.write;

import io.varve.statemachine.StoreException;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.VersionReads;
import io.varve.statemachine.store.index.BySourceColumn;
import io.varve.statemachine.store.index.Gap;
import io.varve.statemachine.store.index.ListBlock;
import io.varve.statemachine.store.index.LongList;
import io.varve.statemachine.store.rocksdb.Batch;
import org.jspecify.annotations.Nullable;

/** Replaces expiring versions in a source's index rows with gaps, merging adjacent gaps. */
final class GapWriter {
  private final BySourceColumn column;
  private final long source;
  private final long newestVersion;
  private final long list;
  private final VersionReads reads;
  private final Batch batch;

  /** The gap being built, which the next version may extend. */
  private @Nullable Gap open;

  GapWriter(LogColumns log, SourceEntry source, VersionReads reads, Batch batch) {
    this.column = log.store().bySource();
    this.source = source.number();
    this.newestVersion = source.version();
    this.list = log.list(source.number());
    this.reads = reads;
    this.batch = batch;
  }

  /** Removes ascending versions, none of which has expired before. */
  void remove(LongList versions) {
    for (int next = 0; next < versions.size(); ) {
      ListBlock block = reads.holdingOldest(list, versions.get(next));
      if (block == null) {
        throw new StoreException(
            "source number " + source + " has no version " + versions.get(next));
      }
      rewrite(block, versions);
      next = versions.countBelow(block.start() + block.size());
    }
    close();
  }

  private void rewrite(ListBlock block, LongList versions) {
    column.delete(batch, list, block);
    int keptFrom = 0;
    for (int i = 0; i < block.size(); i++) {
      long version = block.start() + i;
      if (versions.hasAny(version, version)) {
        keep(block, keptFrom, i);
        keptFrom = i + 1;
        if (i == 0 && version > 1 && !touches(version)) {
          // A gap's key is its last version.
          absorb(reads.startingAt(list, version - 1));
        }
        add(new Gap(version, version, block.get(i), block.get(i)));
      }
    }
    keep(block, keptFrom, block.size());
    long following = block.start() + block.size();
    if (keptFrom == block.size() && following <= newestVersion) {
      ListBlock row = reads.startingAt(list, following);
      absorb(row == null ? ListBlock.of(reads.requireGap(source, following)) : row);
    }
  }

  private void keep(ListBlock block, int from, int to) {
    if (from < to) {
      column.put(batch, list, block, from, to);
    }
  }

  /** Merges in an adjacent row if it is a gap. */
  private void absorb(@Nullable ListBlock row) {
    if (row != null && row.gap() != null) {
      column.delete(batch, list, row);
      add(row.gap());
    }
  }

  private boolean touches(long version) {
    return open != null && open.lastVersion() == version - 1;
  }

  private void add(Gap gap) {
    if (open != null && touches(gap.firstVersion())) {
      open = open.with(gap);
    } else {
      close();
      open = gap;
    }
  }

  private void close() {
    if (open != null) {
      column.put(batch, list, open);
    }
  }
}
