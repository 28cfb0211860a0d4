package io.varve.statemachine.store;

import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import java.util.Optional;

/** Walks one source, version by version. */
final class SourceCursor extends StoreCursor {

  private final Direction direction;
  private final VersionReads versions;
  private final long source;

  /** The version that comes next. */
  private long version;

  /** The version at the head; negative until the first step. */
  private long newest = -1;

  /**
   * @param source the source's number; 0 if it does not exist
   */
  SourceCursor(LogColumns log, long head, long source, long fromVersion, Direction direction) {
    super(log, head);
    this.direction = direction;
    this.versions = new VersionReads(log);
    this.source = source;
    this.version = fromVersion;
  }

  @Override
  Optional<StoredEvent> advance() {
    return events().next(this::nextPosition);
  }

  private long nextPosition() {
    boolean forward = direction == Direction.FORWARD;
    if (newest < 0) {
      newest = versions.version(source, head());
      version = forward ? Math.max(1, version) : Math.min(version, newest);
    }
    if (version < 1 || version > newest) {
      return 0;
    }
    long position = versions.position(source, version);
    version += forward ? 1 : -1;
    return position;
  }

  @Override
  void closeReads() {
    versions.close();
  }
}
