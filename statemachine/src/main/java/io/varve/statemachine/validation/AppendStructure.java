package io.varve.statemachine.validation;

import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.Existence;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.proto.v1.Reaction;
import io.varve.sources.LogNames;
import io.varve.sources.TimerRecords;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.condition.FilterItems;
import java.util.List;
import java.util.Optional;

/**
 * Checks that an append is well-formed. This part of validation is not configurable, and the state
 * machine repeats it because its decisions rely on it.
 */
public final class AppendStructure {

  public static final int ID_BYTES = 16;

  /** The longest client id and buffer id, in bytes of UTF-8. */
  private static final int ORIGIN_NAME_BYTES = 512;

  /** The maximum number of events and voids in one origin run. */
  private static final int RUN_LENGTH = 4_096;

  private AppendStructure() {}

  /**
   * Refuses a malformed append with INVALID_ARGUMENT and the first offending field.
   *
   * @param level the format level; fields of higher levels are ignored
   */
  public static Optional<Refused> check(Append append, int level) {
    Optional<Refused> refused = Optional.empty();
    if (append.hasOrigin()) {
      refused = checkRun(append);
    } else if (append.getEventsCount() == 0
        && append.getConditionsCount() == 0
        && !append.hasReaction()) {
      return refused("append", "an append needs events or conditions");
    } else if (append.hasAppendId()) {
      refused = check(append.getAppendId());
    }
    List<NewEvent> events = append.getEventsList();
    for (int i = 0; i < events.size() && refused.isEmpty(); i++) {
      refused = checkEntry(append, i, level);
    }
    List<Condition> conditions = append.getConditionsList();
    for (int i = 0; i < conditions.size() && refused.isEmpty(); i++) {
      refused = check(conditions.get(i), i);
    }
    return refused;
  }

  /**
   * Refuses a malformed filter with INVALID_ARGUMENT and the first offending field.
   *
   * @param path the filter's path in the request
   */
  public static Optional<Refused> check(Filter filter, String path) {
    if (filter.hasWithFields()) {
      return FieldStructure.checkWrapper(filter, path)
          .or(() -> check(filter.getWithFields(), path));
    }
    if (filter.getAnyOfCount() == 0) {
      return refused(path + ".any_of", "a filter needs at least one item");
    }
    for (int i = 0; i < filter.getAnyOfCount(); i++) {
      FilterItem item = filter.getAnyOf(i);
      String itemPath = path + ".any_of[" + i + "]";
      if (!FilterItems.namesALabel(item)) {
        return refused(itemPath, "a filter item must name at least one label");
      }
      int empty = item.getTypesList().indexOf("");
      if (empty >= 0) {
        return refused(itemPath + ".types[" + empty + "]", "an event type must not be empty");
      }
      empty = item.getTagsList().indexOf("");
      if (empty >= 0) {
        return refused(itemPath + ".tags[" + empty + "]", "a tag must not be empty");
      }
      Optional<Refused> refused =
          item.getFieldsCount() == 0
              ? Optional.empty()
              : FieldStructure.check(item.getFieldsList(), itemPath + ".fields");
      if (refused.isPresent()) {
        return refused;
      }
    }
    return Optional.empty();
  }

  private static Optional<Refused> check(AppendId appendId) {
    if (appendId.getId().size() != ID_BYTES) {
      return refused(
          "append.append_id.id",
          "an append id must have " + ID_BYTES + " bytes, not " + appendId.getId().size());
    }
    if (!appendId.hasKnownPosition()) {
      return refused(
          "append.append_id.known_position", "an append id needs a known position (0 is valid)");
    }
    return Optional.empty();
  }

  /** Refuses a malformed reaction. This check is separate, as it applies from format level 4 on. */
  public static Optional<Refused> checkReaction(Append append) {
    Reaction reaction = append.getReaction();
    if (append.hasOrigin()) {
      return refused("append.reaction", "an append with an origin cannot be a reaction");
    }
    if (reaction.getGroupId().size() != ID_BYTES) {
      return refused(
          "append.reaction.group_id",
          "a group's id must have " + ID_BYTES + " bytes, not " + reaction.getGroupId().size());
    }
    if (!reaction.getLog().isEmpty() && !LogNames.isName(reaction.getLog())) {
      return refused("append.reaction.log", "a log's name must have " + LogNames.RULE);
    }
    if (reaction.getSource().isEmpty()) {
      return refused("append.reaction.source", "a reaction needs the delivered event's source");
    }
    return reaction.getVersion() < 1
        ? refused(
            "append.reaction.version",
            "a version must be 1 to "
                + Long.MAX_VALUE
                + ", not "
                + Long.toUnsignedString(reaction.getVersion()))
        : Optional.empty();
  }

  private static Optional<Refused> checkRun(Append append) {
    Origin origin = append.getOrigin();
    Optional<Refused> refused =
        checkName(origin.getClientIdBytes(), "append.origin.client_id", "a client id");
    if (refused.isEmpty()) {
      refused = checkName(origin.getBufferIdBytes(), "append.origin.buffer_id", "a buffer id");
    }
    if (refused.isPresent()) {
      return refused;
    }
    if (append.getConditionsCount() > 0) {
      return refused("append.conditions", "an append with an origin cannot have conditions");
    }
    long length = (long) append.getEventsCount() + origin.getVoidsCount();
    if (length == 0) {
      return refused("append", "an append with an origin needs events or voids");
    }
    if (length > RUN_LENGTH) {
      return refused(
          origin.getVoidsCount() == 0 ? "append.events" : "append.origin.voids",
          length + " events and voids, at most " + RUN_LENGTH + " are allowed in a run");
    }
    long first = origin.getFirstSequence();
    if (first < 1 || first > Long.MAX_VALUE - (length - 1)) {
      return refused(
          "append.origin.first_sequence",
          "sequence numbers must be 1 to "
              + Long.MAX_VALUE
              + "; a run of "
              + length
              + " starting at "
              + Long.toUnsignedString(first)
              + " does not fit");
    }
    return checkVoids(origin, first + length - 1);
  }

  private static Optional<Refused> checkVoids(Origin origin, long last) {
    long before = origin.getFirstSequence() - 1;
    for (int i = 0; i < origin.getVoidsCount(); i++) {
      long number = origin.getVoids(i);
      if (number <= before || number > last) {
        return refused(
            "append.origin.voids[" + i + "]",
            "voids must be ascending, and among the run's numbers "
                + origin.getFirstSequence()
                + " to "
                + last
                + "; got "
                + Long.toUnsignedString(number));
      }
      before = number;
    }
    return Optional.empty();
  }

  private static Optional<Refused> checkName(ByteString name, String field, String what) {
    if (name.isEmpty()) {
      return refused(field, "an origin needs " + what);
    }
    return name.size() <= ORIGIN_NAME_BYTES
        ? Optional.empty()
        : refused(field, name.size() + " bytes, at most " + ORIGIN_NAME_BYTES + " are allowed");
  }

  private static Optional<Refused> checkEntry(Append append, int index, int level) {
    NewEvent entry = append.getEvents(index);
    if (entry.hasShare() && Capability.SHARES.isIn(level)) {
      return ShareStructure.check(append, index);
    }
    return entry.hasTimer() && Capability.TIMERS.isIn(level)
        ? checkTimer(append, index)
        : check(entry, index);
  }

  private static Optional<Refused> checkTimer(Append append, int index) {
    NewEvent entry = append.getEvents(index);
    return TimerStructure.check(append, index)
        .or(() ->
            entry.getTimer().hasCancel()
                ? Optional.empty()
                : check(TimerRecords.fired(entry), index));
  }

  private static Optional<Refused> check(NewEvent event, int index) {
    if (event.getSource().isEmpty()) {
      return refused(eventField(index, "source"), "an event needs a source");
    }
    if (event.getType().isEmpty()) {
      return refused(eventField(index, "type"), "an event needs a type");
    }
    if (event.getTombstone() && event.getKey().isEmpty()) {
      return refused(eventField(index, "tombstone"), "a tombstone needs a key");
    }
    int empty = event.getTagsList().indexOf("");
    if (empty >= 0) {
      return refused(eventField(index, "tags[" + empty + "]"), "a tag must not be empty");
    }
    return Optional.empty();
  }

  private static Optional<Refused> check(Condition condition, int index) {

    return switch (condition.getKindCase()) {
      case EXPECTED_VERSION -> check(condition.getExpectedVersion(), index);
      case CONCURRENCY_SCOPE ->
          check(
              condition.getConcurrencyScope().getFilter(),
              conditionField(index, ".concurrency_scope.filter"));
      case KIND_NOT_SET ->
          refused(
              conditionField(index, ""),
              "neither an expected version nor a concurrency scope is set");
    };
  }

  private static Optional<Refused> check(ExpectedVersion expected, int index) {
    if (expected.getSource().isEmpty()) {
      return refused(
          conditionField(index, ".expected_version.source"), "an expected version needs a source");
    }
    return switch (expected.getExpectedCase()) {
      case EXACTLY ->
          expected.getExactly() < 0
              ? refused(
                  conditionField(index, ".expected_version.exactly"),
                  "a version must be at most "
                      + Long.MAX_VALUE
                      + ", not "
                      + Long.toUnsignedString(expected.getExactly()))
              : Optional.empty();
      case EXISTENCE ->
          expected.getExistence() == Existence.EXISTENCE_MUST_EXIST
                  || expected.getExistence() == Existence.EXISTENCE_MUST_NOT_EXIST
              ? Optional.empty()
              : refused(
                  conditionField(index, ".expected_version.existence"),
                  "existence must be MUST_EXIST or MUST_NOT_EXIST, not "
                      + expected.getExistenceValue());
      case EXPECTED_NOT_SET ->
          refused(
              conditionField(index, ".expected_version"),
              "neither an exact version nor an existence is set");
    };
  }

  private static String conditionField(int index, String field) {
    return "append.conditions[" + index + "]" + field;
  }

  static String eventField(int index, String field) {
    return "append.events[" + index + "]." + field;
  }

  static Optional<Refused> refused(String field, String message) {
    return Optional.of(new Refused(Refusal.INVALID_ARGUMENT, field, field + ": " + message));
  }
}
