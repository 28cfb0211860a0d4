package io.varve.statemachine.model;

import io.varve.proto.v1.Filter;
import io.varve.proto.v1.NewEvent;
import java.util.List;

/**
 * A generated history. Positions, versions and retries are relative to the state they will be
 * applied to, so that edge cases are frequent. {@link Planner} turns it into commands.
 *
 * @param dedupWindow the log's dedup window, 1 to 20
 * @param scopeStepLimit the log's step limit
 * @param beforeFounding the entries before bootstrap
 * @param entries the entries after bootstrap
 */
record Plan(
    long dedupWindow, long scopeStepLimit, List<Entry> beforeFounding, List<Entry> entries) {

  Plan {
    beforeFounding = List.copyOf(beforeFounding);
    entries = List.copyOf(entries);
  }

  /** One Raft entry. */
  sealed interface Entry {}

  /**
   * A batch of appends.
   *
   * @param clockStep how far the leader's clock moved since the last entry, in microseconds; may be
   *     negative
   * @param newLeader whether the Raft term changes here
   * @param appends at least one
   */
  record Appends(int clockStep, boolean newLeader, List<AppendPlan> appends) implements Entry {
    Appends {
      appends = List.copyOf(appends);
    }
  }

  /** A second bootstrap command, with other settings; must be ignored. */
  record LateFounding(int dedupWindow) implements Entry {}

  /** An entry internal to Ratis, which only advances the applied index. */
  record RaftsOwn() implements Entry {}

  /**
   * One append.
   *
   * @param id its append id
   * @param events its events
   * @param conditions its conditions
   * @param defect what is malformed about it
   */
  record AppendPlan(
      IdPlan id, List<NewEvent> events, List<ConditionPlan> conditions, Defect defect) {
    AppendPlan {
      events = List.copyOf(events);
      conditions = List.copyOf(conditions);
    }
  }

  /** Which append id an append carries. */
  sealed interface IdPlan {}

  /** None. */
  record NoId() implements IdPlan {}

  /**
   * One of a few names, so that unrelated appends use the same one.
   *
   * @param name which
   * @param known the append's known position
   */
  record Named(int name, Known known) implements IdPlan {}

  /**
   * A retry of an append that was sent before with an id.
   *
   * @param back which: 0 = the last one sent, 1 = the one before, and so on
   * @param otherEvents whether it comes with this plan's events instead of the ones sent before
   * @param otherConditions whether it comes with this plan's conditions instead
   */
  record Again(int back, boolean otherEvents, boolean otherConditions) implements IdPlan {}

  /**
   * A push from a client's buffer, which has no append id or conditions. The buffer is filled from
   * this plan's events on first use, and keeps them.
   *
   * @param buffer which buffer of the client
   * @param back how far before the next expected sequence number it starts; negative for a gap
   * @param length the count of sequence numbers, at least 1
   * @param voids a bit mask of the new sequence numbers that are voids
   * @param altered the index of an item to send with different content, if committed; −1 for none
   */
  record RunPlan(int buffer, int back, int length, int voids, int altered) implements IdPlan {}

  /**
   * An append's known position.
   *
   * @param base what it is near
   * @param offset how far from it
   */
  record Known(KnownBase base, int offset) {}

  /** What a known position is near. */
  enum KnownBase {
    /** The head: small offsets are still in the window, positive ones from another history. */
    HEAD,
    /** The edge of the window: head − N. */
    EDGE,
    /** 2^64 − 1. */
    HUGE
  }

  /** A condition. */
  sealed interface ConditionPlan {}

  /**
   * An expected version.
   *
   * @param source the source
   * @param expected which kind
   * @param offset for an exact version: how far from the actual version
   */
  record VersionPlan(String source, Expected expected, int offset) implements ConditionPlan {}

  /** Kinds of expected version. */
  enum Expected {
    /** A number. */
    EXACTLY,
    /** At least one event. */
    MUST_EXIST,
    /** No event. */
    MUST_NOT_EXIST
  }

  /**
   * A concurrency scope.
   *
   * @param filter what conflicts
   * @param base what `after` is near
   * @param offset how far from it
   */
  record ScopePlan(Filter filter, AfterBase base, int offset) implements ConditionPlan {}

  /** What a scope's `after` is near. */
  enum AfterBase {
    /** 0: nothing may exist yet. */
    ZERO,
    /** The head. */
    HEAD,
    /** The newest event the filter matches. */
    NEWEST_MATCH,
    /** The middle of the log. */
    MIDDLE,
    /** 2^64 − 1. */
    HUGE
  }

  /** What may be malformed about an append. */
  enum Defect {
    /** Nothing. */
    NONE,
    EVENT_WITHOUT_SOURCE,
    EVENT_WITHOUT_TYPE,
    TOMBSTONE_WITHOUT_KEY,
    EMPTY_TAG,
    CONDITION_UNSET,
    VERSION_WITHOUT_SOURCE,
    VERSION_WITHOUT_EXPECTED,
    VERSION_WITH_UNSPECIFIED_EXISTENCE,
    VERSION_ABOVE_ALL,
    SCOPE_WITHOUT_FILTER,
    FILTER_WITHOUT_ITEMS,
    ITEM_WITHOUT_LABELS,
    ITEM_WITH_EMPTY_TYPE,
    ITEM_WITH_EMPTY_TAG,
    ID_OF_15_BYTES,
    ID_WITHOUT_KNOWN_POSITION,
    NEITHER_EVENTS_NOR_CONDITIONS,
    ORIGIN_WITHOUT_CLIENT,
    ORIGIN_WITHOUT_BUFFER,
    ORIGIN_WITH_CONDITION,
    ORIGIN_OF_NOTHING,
    ORIGIN_FROM_ZERO,
    ORIGIN_BEYOND_ALL,
    VOID_BEFORE_THE_RUN,
    VOID_BEHIND_THE_RUN,
    VOIDS_NOT_RISING
  }
}
