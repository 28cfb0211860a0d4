package io.varve.statemachine;

import io.varve.proto.v1.Condition;
import io.varve.sources.SystemSource;
import java.util.List;
import java.util.Optional;

/** What the state machine decided about one append. The same on every node. */
public sealed interface AppendOutcome {

  /**
   * The append committed, now or (if {@code replayed}) earlier with the same append id or origin.
   *
   * @param firstPosition the position of its first event, or of an origin run's first new one; 0 =
   *     none
   * @param lastPosition the position of its last event; 0 = none
   * @param versions the resulting version of each source written, in order of first appearance
   * @param recordedMicros the recorded time, microseconds since 1970-01-01T00:00:00Z
   * @param replayed whether this repeats the response to an earlier append with the same id, or the
   *     whole origin run had already committed
   * @param originPositions the position of each sequence number of an origin run, 0 for a void;
   *     empty without an origin
   * @param uncompared whether a retry could not be compared, as events were erased or have expired
   * @param doneBefore whether nothing was appended because the mark already covered this reaction
   * @param causeErased whether it counts as done before because its event was erased
   */
  record Appended(
      long firstPosition,
      long lastPosition,
      List<SourceVersion> versions,
      long recordedMicros,
      boolean replayed,
      List<Long> originPositions,
      boolean uncompared,
      boolean doneBefore,
      boolean causeErased)
      implements AppendOutcome {
    public Appended {
      versions = List.copyOf(versions);
      originPositions = List.copyOf(originPositions);
    }

    /** The outcome of a duplicate reaction. */
    public static Appended doneBefore(long recordedMicros) {
      return new Appended(0, 0, List.of(), recordedMicros, false, List.of(), false, true, false);
    }

    /** The outcome of a reaction to an erased event. */
    public static Appended causeErased(long recordedMicros) {
      return new Appended(0, 0, List.of(), recordedMicros, false, List.of(), false, true, true);
    }

    /**
     * Omits the leading records of timers and shares, but keeps their positions if no event
     * follows.
     */
    public Appended withoutRecords(int records) {
      return new Appended(
          firstPosition + records > lastPosition ? firstPosition : firstPosition + records,
          lastPosition,
          versions.stream().filter(one -> !SystemSource.precedesEvents(one.source())).toList(),
          recordedMicros,
          replayed,
          originPositions,
          uncompared);
    }

    /** Creates an outcome that is not a duplicate reaction. */
    public Appended(
        long firstPosition,
        long lastPosition,
        List<SourceVersion> versions,
        long recordedMicros,
        boolean replayed,
        List<Long> originPositions,
        boolean uncompared) {
      this(
          firstPosition,
          lastPosition,
          versions,
          recordedMicros,
          replayed,
          originPositions,
          uncompared,
          false,
          false);
    }

    /** Creates an outcome that involves no erased or expired event. */
    public Appended(
        long firstPosition,
        long lastPosition,
        List<SourceVersion> versions,
        long recordedMicros,
        boolean replayed,
        List<Long> originPositions) {
      this(firstPosition, lastPosition, versions, recordedMicros, replayed, originPositions, false);
    }

    /** An append without an origin. */
    public Appended(
        long firstPosition,
        long lastPosition,
        List<SourceVersion> versions,
        long recordedMicros,
        boolean replayed) {
      this(firstPosition, lastPosition, versions, recordedMicros, replayed, List.of());
    }
  }

  /**
   * At least one condition did not hold; nothing was appended.
   *
   * @param failed every condition that failed, in request order; never empty
   */
  record Conflict(List<FailedCondition> failed) implements AppendOutcome {
    public Conflict {
      failed = List.copyOf(failed);
    }
  }

  /**
   * The append was rejected; nothing was appended and its id is not remembered.
   *
   * @param refusal the reason
   * @param field the offending request field, such as {@code append.conditions[2].after}, or empty
   * @param message a readable explanation with the field, the limit and the value
   * @param expectedSequence for a sequence gap, the number expected next; else 0
   */
  record Refused(Refusal refusal, String field, String message, long expectedSequence)
      implements AppendOutcome {

    /** A refusal that is not about a sequence gap. */
    public Refused(Refusal refusal, String field, String message) {
      this(refusal, field, message, 0);
    }
  }

  /** Why an append was refused. */
  enum Refusal {
    /** Malformed: an unset condition, an empty filter, an event without a source. */
    INVALID_ARGUMENT,
    /** The append id was used for other events. */
    APPEND_ID_REUSED,
    /** The append id may have been used and forgotten. */
    FATE_UNKNOWN,
    /** A number of this origin was used for another event, or for a void. */
    ORIGIN_DIVERGED,
    /** The run starts after the origin's next expected sequence number. */
    SEQUENCE_GAP,
    /** A position above the head. */
    OUT_OF_RANGE,
    /** Deciding the scopes takes more steps than the log allows. */
    SCOPE_TOO_WIDE,
    /** There is no log of that name, or it was dropped. */
    LOG_NOT_FOUND,
    /** The log is sealed, or has just moved or is arriving. A retry learns which. */
    LOG_MOVING,
    /** The log would have more than {@link TimerState#MAX_PENDING} pending timers. */
    TOO_MANY_TIMERS,
    /** A scope names a field index that is unknown or still building. */
    INDEX_NOT_READY,
    /** Earlier appends of its entry had too many indexed values. A retry may succeed. */
    OVERLOADED,
    /** The log is not founded yet. */
    NOT_FOUNDED
  }

  /**
   * A source's version.
   *
   * @param source the source
   * @param version how many events it has had
   */
  record SourceVersion(String source, long version) {}

  /**
   * One condition that failed.
   *
   * @param index its index in the request, from 0
   * @param expected the condition as asked
   * @param foundVersion for an expected version, the version found; 0 = the source does not exist
   * @param newest the newest conflicting event; for an expected version the source's newest event,
   *     if any
   */
  record FailedCondition(
      int index, Condition expected, long foundVersion, Optional<ConflictingEvent> newest) {}

  /** Identifies the event that caused a conflict. */
  record ConflictingEvent(long position, String source, String type) {}
}
