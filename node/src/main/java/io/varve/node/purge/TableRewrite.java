package io.varve.node.purge;

import io.varve.node.disk.DiskSpaceMonitor;
import io.varve.statemachine.store.compaction.RewriteSlice;
import io.varve.statemachine.store.compaction.StoreRewriter;
import io.varve.statemachine.store.compaction.TableRange;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rewrites ranges of tables in slices that fit the disk. If none fits, it returns and can be
 * resumed, so that another rewrite can free space meanwhile. Not thread-safe.
 */
final class TableRewrite {
  private static final Logger LOG = LoggerFactory.getLogger(TableRewrite.class);

  /** Compactions and expiry change what a slice needs, so a blocked one is planned again. */
  private static final long REPLAN_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final PurgeContext context;
  private final DiskSpaceMonitor disk;
  private final Deque<TableRange> remaining;
  private boolean blocked;
  private long blockedNanos;
  private long neededBytes;

  TableRewrite(PurgeContext context, Function<StoreRewriter, List<TableRange>> ranges) {
    this.context = context;
    this.disk = context.cluster().disk();
    try (StoreRewriter store = context.rewriting()) {
      this.remaining = new ArrayDeque<>(ranges.apply(store));
    }
  }

  /** Continues the rewrite; returns false if it lacks disk space. */
  boolean resume() {
    if (blocked
        && disk.spareBytes() < neededBytes
        && context.nanoTime() - blockedNanos < REPLAN_NANOS) {
      return false;
    }
    try (StoreRewriter store = context.rewriting()) {
      context.await("an open reader can still see the old data", () -> !store.isHeldByReaders());
      while (!remaining.isEmpty()) {
        RewriteSlice slice = plan(store);
        if (isTight(slice.bytes()) || slice.rest().isPresent()) {
          context.replaceSnapshots(0);
          slice = plan(store);
        }
        if (!fits(slice.bytes())) {
          return false;
        }
        store.rewrite(slice);
        remaining.remove();
        slice.rest().ifPresent(remaining::addFirst);
      }
      return true;
    }
  }

  /** After the tables, replaces the manifest; returns false if it lacks disk space. */
  boolean replaceManifest() {
    try (StoreRewriter store = context.rewriting()) {
      long bytes = store.manifestBytes();
      if (isTight(bytes)) {
        context.replaceSnapshots(0);
      }
      if (!fits(bytes)) {
        return false;
      }
      context.step("it is rewriting tables");
      store.manifest();
      Set<Path> unused = store.unusedFiles();
      context.await(
          "a reader still has older tables open", () -> store.deleteObsoleteFiles(unused));
      return true;
    }
  }

  /** Says how much disk space the blocked slice needs. */
  String shortage() {
    return "it is waiting for disk space: it needs %d MiB free, and has %d MiB"
        .formatted((disk.freeBytesToSpare(neededBytes) >> 20) + 1, disk.state().freeBytes() >> 20);
  }

  private RewriteSlice plan(StoreRewriter store) {
    context.step("it is rewriting tables");
    return store.plan(remaining.element(), budget());
  }

  /** Leaves half of the spare space to the appends and compactions that go on meanwhile. */
  private long budget() {
    return disk.spareBytes() / 2;
  }

  private boolean isTight(long bytes) {
    return bytes > budget();
  }

  private boolean fits(long bytes) {
    boolean wasBlocked = blocked;
    neededBytes = bytes;
    blockedNanos = context.nanoTime();
    blocked = bytes > disk.spareBytes();
    if (blocked && !wasBlocked) {
      LOG.warn("the rewrite of tables is paused; {}", shortage());
    }
    return !blocked;
  }
}
