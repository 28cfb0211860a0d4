package io.varve.statemachine.store.read;

import io.varve.statemachine.GapMarkers;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.LogColumns;
import io.varve.statemachine.store.VersionReads;
import io.varve.statemachine.store.index.Gap;
import io.varve.statemachine.store.index.ListBlock;
import java.util.Optional;

/** A cursor over one source's events, in version order. */
final class SourceCursor extends StoreCursor {

  private final Direction direction;
  private final VersionReads versions;
  private final String name;
  private final long source;
  private final boolean fromStart;

  /** The version that comes next. */
  private long version;

  /** The version at the head; negative until it is needed. */
  private long newest = -1;

  SourceCursor(LogColumns log, long head, String name, long fromVersion, Direction direction) {
    super(log, head);
    this.name = name;
    this.direction = direction;
    this.versions = new VersionReads(log, view());
    this.source = log.sources().number(name);
    this.version = fromVersion;
    this.fromStart = direction == Direction.FORWARD && fromVersion <= 1;
  }

  @Override
  Optional<StoredEvent> advance() {
    return events().next(this::nextPosition).or(this::passGap);
  }

  private Optional<StoredEvent> passGap() {
    if (version < 1 || version > newest) {
      return Optional.empty();
    }
    Gap gap = versions.requireGap(source, version);
    StoredEvent missing =
        direction == Direction.FORWARD
            ? GapMarkers.ofVersions(
                name, Math.min(head(), gap.lastPosition()), version, gap.lastVersion(), direction)
            : GapMarkers.ofVersions(
                name, gap.firstPosition(), gap.firstVersion(), version, direction);
    version = missing.version() + direction.step();
    return Optional.of(missing);
  }

  private long nextPosition() {
    boolean forward = direction == Direction.FORWARD;
    if (newest < 0 && fromStart) {
      // Finding the newest version first would cost two more seeks.
      version = Math.max(1, version);
      ListBlock block = versions.scanTo(source, version);
      if (block == null || (block.gap() == null && block.start() <= version)) {
        long position = block == null ? 0 : block.get((int) (version - block.start()));
        if (position != 0 && position <= head()) {
          version++;
          return position;
        }
        newest = version - 1;
      }
    }
    if (newest < 0) {
      newest = versions.version(source, head());
      version = forward ? Math.max(1, version) : Math.min(version, newest);
    }
    if (version < 1 || version > newest) {
      return 0;
    }
    long position = versions.find(source, version);
    if (position != 0) {
      version += direction.step();
    }
    return position;
  }

  @Override
  void closeReads() {
    versions.close();
  }
}
