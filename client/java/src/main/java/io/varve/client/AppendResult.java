package io.varve.client;

import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * The result of an append: it committed, or a condition failed. Any other failure is a {@link
 * VarveException}.
 */
public sealed interface AppendResult {

  /**
   * Returns this result as {@link Appended}.
   *
   * @throws ConflictException if a condition failed
   */
  default Appended orThrow() {
    if (this instanceof Appended appended) {
      return appended;
    }
    throw new ConflictException((Conflict) this);
  }

  /**
   * The append committed: it is fsynced on a majority and is never rolled back.
   *
   * @param firstPosition the position of the first event; 0 if the request only checked conditions,
   *     or an {@link Origin} run had no new events
   * @param lastPosition the position of the last event; 0 if there is none
   * @param versions the new version of each source written to, in order of first appearance
   * @param recorded the recorded time, with microsecond precision
   * @param replayed whether this is the result of an earlier attempt with the same append id, or
   *     the whole run had already committed
   * @param originPositions for an {@link Origin} run, the position of each sequence number, in
   *     order, whether it committed now or earlier; 0 for a void. Otherwise empty
   * @param uncompared whether events of an earlier attempt are erased or expired and could not be
   *     compared with this request. An expired event is reported at or after its real position
   * @param doneBefore whether this {@link Reaction} had already committed, so that nothing was
   *     appended
   * @param causeErased with {@code doneBefore}: no reaction had committed, but the event reacted to
   *     was erased. From format level 7
   */
  record Appended(
      long firstPosition,
      long lastPosition,
      Map<String, Long> versions,
      Instant recorded,
      boolean replayed,
      List<Long> originPositions,
      boolean uncompared,
      boolean doneBefore,
      boolean causeErased)
      implements AppendResult {
    public Appended {
      versions =
          versions.size() <= 1
              ? Map.copyOf(versions)
              : Collections.unmodifiableMap(new LinkedHashMap<>(versions));
      Objects.requireNonNull(recorded, "recorded");
      originPositions = List.copyOf(originPositions);
    }

    /**
     * The version of a source after the append.
     *
     * @throws IllegalArgumentException if the append did not touch that source
     */
    public long version(String source) {
      Long version = versions.get(source);
      if (version == null) {
        throw new IllegalArgumentException("the append did not touch source '" + source + "'");
      }
      return version;
    }
  }

  /**
   * At least one condition did not hold; nothing was appended.
   *
   * @param failed every condition that failed, in request order; never empty
   */
  record Conflict(List<FailedCondition> failed) implements AppendResult {
    public Conflict {
      failed = List.copyOf(failed);
    }
  }

  /**
   * A failed condition.
   *
   * @param index its index in the request, from 0
   * @param expected the condition as requested
   * @param foundVersion for an {@link ExpectedVersion}, the actual version; 0 = the source does not
   *     exist
   * @param newest the newest conflicting event; for an expected version, the source's newest event,
   *     if any
   */
  record FailedCondition(
      int index, Condition expected, long foundVersion, Optional<ConflictingEvent> newest) {
    public FailedCondition {
      Objects.requireNonNull(expected, "expected");
      Objects.requireNonNull(newest, "newest");
    }
  }

  /**
   * Identifies the event that caused a conflict.
   *
   * @param position its position
   * @param source its source
   * @param type its event type
   */
  record ConflictingEvent(long position, String source, String type) {}
}
