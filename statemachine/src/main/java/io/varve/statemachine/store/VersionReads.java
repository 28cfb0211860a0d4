package io.varve.statemachine.store;

import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.SourcePage.ListedSource;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.condition.VersionWalk;
import io.varve.statemachine.condition.Walk;
import io.varve.statemachine.store.index.Gap;
import io.varve.statemachine.store.index.ListBlock;
import io.varve.statemachine.store.index.ListReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Finds versions and their positions in the lists of sources. */
public final class VersionReads extends ListReads {
  private final LogColumns log;

  public VersionReads(LogColumns log) {
    super(log.store().bySource(), log.store().listReads(), log.store().bySource().tails());
    this.log = log;
  }

  public VersionReads(LogColumns log, StoreView view) {
    super(log.store().bySource(), view.listReads(), view.sourceTails());
    this.log = log;
  }

  /** How many events a source has had at a head. Source 0 has none. */
  public long version(long source, long head) {
    ListBlock block = source == 0 ? null : atOrBefore(log.list(source), Long.MAX_VALUE);
    while (block != null && block.begins() > head) {
      block = atOrBefore(log.list(source), block.start() - 1);
    }
    return block == null ? 0 : block.start() + Math.max(1, block.countUpTo(head)) - 1;
  }

  /** The position of a version; 0 if the source has no such version, or it has expired. */
  public long find(long source, long version) {
    ListBlock block = source == 0 || version < 1 ? null : holding(log.list(source), version);
    return block == null || block.gap() != null ? 0 : block.get((int) (version - block.start()));
  }

  /**
   * The block or gap with a version; null if the source has no such version. Seeks forward only,
   * for a scan from the first version.
   */
  public @Nullable ListBlock scanTo(long source, long version) {
    return source == 0 ? null : atOrAfter(log.list(source), version);
  }

  /** The gap that a version is in. */
  public Optional<Gap> gap(long source, long version) {
    ListBlock block = source == 0 || version < 1 ? null : atOrAfter(log.list(source), version);
    return Optional.ofNullable(block == null ? null : block.gap())
        .filter(gap -> gap.firstVersion() <= version);
  }

  /** The gap of a version that must have expired. */
  public Gap requireGap(long source, long version) {
    return gap(source, version)
        .orElseThrow(
            () -> new StoreException("source number " + source + " has no version " + version));
  }

  /** The position of a version that the source has had: see {@link LogReader#position}. */
  public long position(long source, long version) {
    long position = find(source, version);
    if (position != 0) {
      return position;
    }
    Gap gap = requireGap(source, version);
    return version == gap.lastVersion() ? gap.lastPosition() : gap.firstPosition();
  }

  /** Walks a source's unexpired events up to a head. */
  public Walk walk(long source, long head, Direction direction) {
    long newest = version(source, head);
    return new VersionWalk(
        direction, newest, version -> nextKept(source, version, newest, direction));
  }

  /**
   * The position of the first unexpired event from a version on, in a direction. If there is none:
   * 0 backward, {@link Long#MAX_VALUE} forward.
   */
  public long nextKept(long source, long version, long newest, Direction direction) {
    long position = find(source, version);
    if (position != 0) {
      return position;
    }
    Gap gap = requireGap(source, version);
    if (direction == Direction.BACKWARD) {
      return find(source, gap.firstVersion() - 1);
    }
    return gap.lastVersion() < newest ? find(source, gap.lastVersion() + 1) : Long.MAX_VALUE;
  }

  /** See {@link LogReader#versionAt}. */
  public long versionAt(long source, long position, Direction direction, long head) {
    boolean forward = direction == Direction.FORWARD;
    long low = 0; // Bisects the count of versions below the position (backward: at or below).
    long high = forward && position <= 1 ? 0 : version(source, head);
    while (low < high) {
      long middle = low + (high - low + 1) / 2;
      long at = find(source, middle);
      if (at == 0) {
        Gap gap = requireGap(source, middle);
        at = forward ? gap.lastPosition() : gap.firstPosition();
      }
      if (forward ? at < position : at <= position) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return forward ? low + 1 : low;
  }

  /** See {@link LogReader#kept}. */
  public List<ListedSource> kept(String source, long fromVersion, int max, long head) {
    long number = log.sources().number(source);
    List<ListedSource> kept = new ArrayList<>();
    for (long version = Math.max(1, fromVersion); number != 0 && kept.size() < max; version++) {
      ListBlock block = atOrAfter(log.list(number), version);
      if (block == null) {
        break;
      }
      version = Math.max(version, block.start());
      long position = block.get((int) (version - block.start()));
      if (position > head) {
        break;
      }
      if (block.gap() == null) {
        kept.add(new ListedSource(source, version, position));
      }
    }
    return kept;
  }
}
