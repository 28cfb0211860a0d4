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
public final class Abstention {

  private static final Logger LOG = LoggerFactory.getLogger(Abstention.class);

  private final Supplier<DiskRoom.Level> room;
  private final Supplier<Optional<String>> probe;
  private volatile @Nullable String why;
  private boolean wantsRoom;

  /**
   * Starts with the node participating.
   *
   * @param room supplies the level of free disk space
   * @param probe tries a write, and returns the error if it fails
   */
  public Abstention(Supplier<DiskRoom.Level> room, Supplier<Optional<String>> probe) {
    this.room = room;
    this.probe = probe;
  }

  /** Whether the disk is too full for appends. */
  public boolean isShortOfRoom() {
    return room.get() != DiskRoom.Level.ROOM;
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
    wantsRoom = false;
  }

  /** Whether the disk is writable again. Tries a write, and so blocks if the disk hangs. */
  public boolean mayEnd() {
    // A node that ran out of space needs enough to catch up, or it would flap.
    DiskRoom.Level level = room.get();
    wantsRoom = level == DiskRoom.Level.OUT || (wantsRoom && level != DiskRoom.Level.ROOM);
    return !wantsRoom && probe.get().isEmpty();
  }

  /** Stops standing aside. */
  public void end() {
    if (why != null) {
      LOG.info("the disk can be written again: this node takes part again");
      why = null;
    }
  }
}
