package io.varve.node.disk;

import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * That a node takes part in nothing because its disk does not take what it must write, why, and
 * when that is over. The formation's thread decides; anybody may ask why.
 */
public final class Abstention {

  private static final Logger LOG = LoggerFactory.getLogger(Abstention.class);

  private final Supplier<DiskRoom.Level> room;
  private final Supplier<Optional<String>> probe;
  private volatile @Nullable String why;
  private boolean wantsRoom;

  /**
   * A node that takes part.
   *
   * @param room how much room the disk has
   * @param probe tries whether it can be written; empty = it can
   */
  public Abstention(Supplier<DiskRoom.Level> room, Supplier<Optional<String>> probe) {
    this.room = room;
    this.probe = probe;
  }

  /** Whether the disk has no room for more appends. */
  public boolean isShortOfRoom() {
    return room.get() != DiskRoom.Level.ROOM;
  }

  /** Why the node stands aside, for people; empty = it does not. */
  public Optional<String> why() {
    return Optional.ofNullable(why);
  }

  /** The node stands aside from now on. Says so once for each reason. */
  public void begin(String reason, Throwable cause) {
    if (!reason.equals(why)) {
      LOG.error("this node stands aside until its disk can be written: {}", reason, cause);
    }
    why = reason;
    wantsRoom = false;
  }

  /** Whether the disk can be written again. Tries it, so this blocks while the disk does. */
  public boolean mayEnd() {
    // One that had run out needs room for what it has missed, or it would come and go.
    DiskRoom.Level level = room.get();
    wantsRoom = level == DiskRoom.Level.OUT || (wantsRoom && level != DiskRoom.Level.ROOM);
    return !wantsRoom && probe.get().isEmpty();
  }

  /** The node takes part again. */
  public void end() {
    if (why != null) {
      LOG.info("the disk can be written again: this node takes part again");
      why = null;
    }
  }
}
