package io.varve.node.disk;

import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks whether the node stands aside: it leaves Raft while its disk is unwritable. The formation
 * thread changes the state; any thread may read the reason.
 */
public final class StandAsideState {

  private static final Logger LOG = LoggerFactory.getLogger(StandAsideState.class);

  private final Supplier<DiskSpaceMonitor.Level> diskSpace;
  private final Supplier<Optional<String>> probe;
  private volatile @Nullable String why;
  private boolean needsSpace;

  /**
   * Starts with the node participating.
   *
   * @param diskSpace supplies the level of free disk space
   * @param probe tries a write, and returns the error if it fails
   */
  public StandAsideState(
      Supplier<DiskSpaceMonitor.Level> diskSpace, Supplier<Optional<String>> probe) {
    this.diskSpace = diskSpace;
    this.probe = probe;
  }

  /** Whether the disk is too full for appends. */
  public boolean isLowOnSpace() {
    return diskSpace.get() != DiskSpaceMonitor.Level.AMPLE;
  }

  /** The human-readable reason, if the node stands aside. */
  public Optional<String> why() {
    return Optional.ofNullable(why);
  }

  /** Starts standing aside. Logs the reason if it has changed. */
  public void begin(String reason, Throwable cause) {
    if (!reason.equals(why)) {
      LOG.error("this node stands aside until its disk can be written: {}", reason, cause);
    }
    why = reason;
    needsSpace = false;
  }

  /** Whether the disk is writable again. Tries a write, and so blocks if the disk hangs. */
  public boolean mayEnd() {
    // A node that ran out of space needs enough to catch up, or it would flap.
    DiskSpaceMonitor.Level level = diskSpace.get();
    needsSpace =
        level == DiskSpaceMonitor.Level.OUT
            || (needsSpace && level != DiskSpaceMonitor.Level.AMPLE);
    return !needsSpace && probe.get().isEmpty();
  }

  /** Stops standing aside. */
  public void end() {
    if (why != null) {
      LOG.info("the disk can be written again: this node is rejoining its cluster");
      why = null;
    }
  }
}
