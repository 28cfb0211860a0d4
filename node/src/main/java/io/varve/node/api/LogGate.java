package io.varve.node.api;

import com.google.protobuf.ByteString;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.routing.Destination;
import io.varve.node.security.RevokedUsers;
import io.varve.node.wire.Errors;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.sources.FieldFilters;
import io.varve.sources.LogNames;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.sources.TimerRecords;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.validation.AppendValidator;
import java.util.Optional;

/** Checks the log identity of requests to one log, and validates its appends. Thread-safe. */
final class LogGate {

  private static final int IDENTITY_BYTES = 16;

  private final String name;
  private final LogReader reader;
  private final AppendValidator validator;
  private final ActiveLevel activeLevel;
  private final RestoreHistory lineage;
  private volatile ByteString identity = ByteString.EMPTY;

  LogGate(String name, LogReader reader, AppendValidator validator, ActiveLevel activeLevel) {
    this.activeLevel = activeLevel;
    this.name = name;
    this.reader = reader;
    this.validator = validator;
    this.lineage = new RestoreHistory(reader);
  }

  /** Returns the log identity, or empty while it is unknown. It never changes once known. */
  ByteString logIdentity() {
    ByteString known = identity;
    if (known.isEmpty()) {
      known = reader.logIdentity();
      identity = known;
    }
    return known;
  }

  Destination destination() {
    return LogNames.isDefault(name) ? Destination.DEFAULT : new Destination(name, logIdentity());
  }

  /** Returns the error if an append must be rejected before replication. */
  Optional<Error> checkAppend(ByteString expectedIdentity, Append append) {
    return checkIdentity(expectedIdentity, append.getAppendId())
        .or(() -> checkContent(name, append))
        .or(() -> RevokedUsers.check(append, reader))
        .or(() -> checkMemory(append.getAppendId(), "append.append_id"));
  }

  /**
   * Runs the checks that are independent of a log's contents, so any gate can run them for any log.
   */
  Optional<Error> checkContent(String log, Append append) {
    return checkSystemSources(log, append)
        .or(() -> IntentAppends.check(append, activeLevel))
        .or(() ->
            append.hasRecorded()
                ? checkLevel("append.recorded", Capability.RECORDED_TIMES)
                : Optional.empty())
        .or(() -> validator.check(append).map(Errors::of))
        .or(() ->
            FieldFilters.hasFields(append)
                ? checkLevel(
                    "append.conditions.concurrency_scope.filter.with_fields", Capability.INDEXES)
                : Optional.empty())
        .or(() ->
            TimerRecords.hasTimers(append)
                ? checkLevel("append.events.timer", Capability.TIMERS)
                : Optional.empty())
        .or(() ->
            ShareRecords.hasShares(append)
                ? checkLevel("append.events.share", Capability.SHARES)
                : Optional.empty())
        .or(() ->
            append.hasReaction()
                ? checkLevel("append.reaction", Capability.GROUPS)
                : Optional.empty());
  }

  /** Returns the error if an append cannot be looked up. */
  Optional<Error> checkLookup(ByteString expectedIdentity, AppendId id) {
    return checkIdentity(expectedIdentity, id)
        .or(() -> logIdentity().isEmpty() ? Optional.of(notFounded()) : Optional.empty())
        .or(() -> checkMemory(id, "append_id"));
  }

  private Optional<Error> checkMemory(AppendId id, String field) {
    return id.getId().isEmpty() ? Optional.empty() : lineage.checkMemory(id, field);
  }

  /** Accepts an earlier identity if the append committed before the restore. */
  private Optional<Error> checkIdentity(ByteString expected, AppendId id) {
    return checkIdentity(expected)
        .filter(error -> id.getId().isEmpty() || !lineage.has(expected, id));
  }

  /** Returns the error if a read must be rejected. */
  Optional<Error> checkRead(ByteString expectedIdentity) {
    return checkIdentity(expectedIdentity)
        .or(() -> logIdentity().isEmpty() ? Optional.of(notFounded()) : Optional.empty());
  }

  private static Optional<Error> checkSystemSources(String log, Append append) {
    for (int i = 0; i < append.getEventsCount(); i++) {
      String source = append.getEvents(i).getSource();
      String type = append.getEvents(i).getType();
      if (SystemType.isSystem(type)) {
        String field = "append.events[" + i + "].type";
        return Optional.of(
            Errors.invalid(field, field + " is " + type + ", which only Varve itself writes"));
      }
      if (!LogNames.isDefault(log) && SystemSource.hasRecords(source)) {
        String field = "append.events[" + i + "].source";
        return Optional.of(
            Errors.of(
                ErrorCode.ERROR_CODE_PERMISSION_DENIED,
                field,
                field
                    + " begins with "
                    + SystemSource.PREFIX
                    + "; Varve keeps its records in the log \"default\""));
      }
      if (SystemSource.writerOf(source).equals(Optional.of(SystemSource.Writer.CLUSTER))) {
        String field = "append.events[" + i + "].source";
        return Optional.of(
            Errors.of(
                ErrorCode.ERROR_CODE_PERMISSION_DENIED,
                field,
                field
                    + " is "
                    + source
                    + ", which only the cluster itself writes"
                    + (source.equals(SystemSource.MEMBERS.source())
                        ? "; to change its members, use varve cluster add and remove"
                        : "")));
      }
    }
    return Optional.empty();
  }

  private Optional<Error> checkLevel(String field, Capability capability) {
    return activeLevel
        .whyInactive(capability)
        .map(why ->
            Errors.of(ErrorCode.ERROR_CODE_FAILED_PRECONDITION, field, field + " is set; " + why));
  }

  private Optional<Error> checkIdentity(ByteString expected) {
    if (expected.isEmpty() || expected.equals(identity)) {
      return Optional.empty();
    }
    if (expected.size() != IDENTITY_BYTES) {
      return Optional.of(
          Errors.invalid(
              "log_identity",
              "log_identity has " + expected.size() + " bytes; expected " + IDENTITY_BYTES));
    }
    ByteString actual = logIdentity();
    if (actual.isEmpty()) {
      return Optional.of(notFounded());
    }
    if (!actual.equals(expected)) {
      return Optional.of(
          Errors.of(
              ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH,
              "log_identity",
              "log_identity is "
                  + NodeIdentity.uuid(expected)
                  + "; the log's is "
                  + NodeIdentity.uuid(actual)));
    }
    return Optional.empty();
  }

  private static Error notFounded() {
    return Errors.of(
        ErrorCode.ERROR_CODE_UNAVAILABLE,
        "this node has applied nothing yet: it is waiting for its cluster to elect a"
            + " leader or to admit it");
  }
}
