package io.varve.node.security;

import com.google.common.base.Ascii;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ReadLatestRequest;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.SchemaScope;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.sources.LogNames;
import io.varve.sources.ShareRecords;
import io.varve.sources.SystemSource;
import io.varve.sources.TimerRecords;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks of a token's rights, logs and sources. Each returns the refusal, if there is one. */
public final class TokenPermissions {

  private TokenPermissions() {}

  /** Checks access to a log. A forbidden named log is indistinguishable from a missing one. */
  public static Optional<Error> log(Grant grant, String log) {
    if (grant.mayUse(log)) {
      return Optional.empty();
    }
    return LogNames.isDefault(log)
        ? denied(
            grant, "log", "is for the logs " + grant.logs() + ", and the call names none of them")
        : Optional.of(Errors.noLog(log));
  }

  public static Optional<Error> create(Grant grant, CreateLogsRequest request) {
    return request.getNamesList().stream().allMatch(grant::mayUse)
        ? Optional.empty()
        : denied(grant, "names", "is for the logs " + grant.logs());
  }

  /** Whoever may read a whole log may also see its rules and schemas. */
  public static Optional<Error> readAllOr(Grant grant, Right right) {
    return readsAll(grant) ? Optional.empty() : right(grant, right, "");
  }

  public static Optional<Error> readAll(Grant grant) {
    return readsAll(grant)
        ? Optional.empty()
        : denied(grant, "", "lacks the right 'read' for all sources");
  }

  private static boolean readsAll(Grant grant) {
    return grant.has(Right.READ) && grant.covers("");
  }

  private static boolean namesSystemSourcesOnly(Filter filter) {
    return filter.getAnyOfCount() > 0
        && !filter.hasBroad()
        && !filter.hasPrefixed()
        && filter.getAnyOfList().stream()
            .allMatch(item -> SystemSource.isReserved(item.getSource()));
  }

  public static Optional<Error> append(Grant grant, String log, Append append) {
    return log(grant, log).or(() -> append(grant, append));
  }

  private static Optional<Error> append(Grant grant, Append append) {
    Optional<Error> error =
        append.hasRecorded()
            ? right(grant, Right.ADMINISTER, "append.recorded")
            : append.hasOrigin()
                ? right(grant, Right.GATEWAY, "append.origin")
                : right(grant, hasOnlyShares(append) ? Right.SHARE : Right.APPEND, "");
    for (int i = 0; error.isEmpty() && i < append.getEventsCount(); i++) {
      String source = TimerRecords.sourceOf(append.getEvents(i));
      if (append.getEvents(i).hasShare()) {
        error =
            share(
                grant,
                append.getEvents(i).getShare().getPrefix(),
                "append.events[" + i + "].share");
      } else if (SystemSource.isReserved(source)) {
        error = reserved(grant, source, "append.events[" + i + "].source");
      } else if (!grant.covers(source)) {
        error = source(grant, source, "append.events[" + i + "].source");
      }
    }
    // A reaction suppresses the group's own reactions to that source.
    if (error.isEmpty() && append.hasReaction()) {
      error = source(grant, append.getReaction().getSource(), "append.reaction.source");
    }
    // A conflict reveals information about the sources in its condition.
    for (int i = 0; error.isEmpty() && i < append.getConditionsCount(); i++) {
      Condition condition = append.getConditions(i);
      if (condition.hasConcurrencyScope()) {
        error =
            filter(
                grant, condition.getConcurrencyScope().getFilter(), "append.conditions[" + i + "]");
      } else if (!maySeeVersion(grant, condition.getExpectedVersion().getSource())) {
        error =
            source(
                grant, condition.getExpectedVersion().getSource(), "append.conditions[" + i + "]");
      }
    }
    return error;
  }

  private static boolean hasOnlyShares(Append append) {
    return ShareRecords.hasShares(append)
        && !append.hasReaction()
        && append.getEventsList().stream().allMatch(NewEvent::hasShare);
  }

  private static Optional<Error> share(Grant grant, String prefix, String field) {
    return right(grant, Right.SHARE, field).or(() -> source(grant, prefix, field + ".prefix"));
  }

  /** Decisions have conditions on the sources of shares and indexes, which no prefix covers. */
  private static boolean maySeeVersion(Grant grant, String source) {
    return grant.covers(source)
        || source.equals(SystemSource.INDEXES.source())
        || (ShareRecords.areIn(source) && grant.has(Right.SHARE));
  }

  /** Checks access to the shares of the sources under a prefix. */
  public static Optional<Error> readShares(Grant grant, String prefix, String field) {
    return readAllOr(grant, Right.SHARE).or(() -> source(grant, prefix, field));
  }

  private static Optional<Error> reserved(Grant grant, String source, String field) {
    SystemSource.Writer writer = SystemSource.writerOf(source).orElseThrow();
    if (writer == SystemSource.Writer.NODE && !grant.equals(Grant.NODE)) {
      return denied(grant, field, "may not append to " + source + ", which only nodes write");
    }
    return right(
        grant,
        switch (writer) {
          case GATEWAY -> Right.GATEWAY;
          case HANDLER -> Right.CONSUME;
          case CLUSTER, NODE, ADMINISTRATOR -> Right.ADMINISTER;
        },
        field);
  }

  public static Optional<Error> read(Grant grant, ReadRequest read) {
    if (grant.has(Right.BACKUP) && namesSystemSourcesOnly(read.getFilter())) {
      // A backup reads revocations to store them with its files.
      return Optional.empty();
    }
    return read.hasFilter()
        ? read(grant, read.getFilter())
        : read(grant, read.getSource(), "source");
  }

  public static Optional<Error> read(Grant grant, SubscribeRequest follow) {
    return follow.hasFilter()
        ? read(grant, follow.getFilter())
        : read(grant, follow.getSource(), "source");
  }

  public static Optional<Error> read(Grant grant, ReadLatestRequest latest) {
    return latest.getSourcePrefix().isEmpty()
        ? read(grant, latest.getSource(), "source")
        : read(grant, latest.getSourcePrefix(), "source_prefix");
  }

  public static Optional<Error> read(Grant grant, String source, String field) {
    return right(grant, Right.READ, "").or(() -> source(grant, source, field));
  }

  private static Optional<Error> read(Grant grant, Filter filter) {
    return right(grant, Right.READ, "").or(() -> filter(grant, filter, "filter"));
  }

  private static Optional<Error> filter(Grant grant, Filter filter, String field) {
    if (grant.covers("")) {
      return Optional.empty();
    }
    if (filter.hasWithFields()) {
      return filter(grant, filter.getWithFields(), field);
    }
    if (filter.hasPrefixed()) {
      return filter.getPrefixed().getSourcePrefixesList().stream()
          .flatMap(prefix -> source(grant, prefix, field).stream())
          .findFirst();
    }
    if (filter.hasBroad() && filter.getBroad().getAnyOfCount() == 0) {
      return source(grant, "", field);
    }
    return Stream.concat(filter.getAnyOfList().stream(), filter.getBroad().getAnyOfList().stream())
        .flatMap(item -> source(grant, item.getSource(), field).stream())
        .findFirst();
  }

  /** Checks access to a source; "" = all sources. */
  public static Optional<Error> source(Grant grant, String source, String field) {
    return grant.covers(source)
        ? Optional.empty()
        : denied(
            grant,
            field,
            "is for sources that begin with "
                + grant.prefixes()
                + (source.isEmpty()
                    ? ", and " + field + " names no source"
                    : ", not for '" + Ascii.truncate(source, 512, "…") + "'"));
  }

  public static Optional<Error> right(Grant grant, Right right, String field) {
    return grant.has(right)
        ? Optional.empty()
        : denied(grant, field, "lacks the right '" + right.word() + "'");
  }

  static Optional<Error> denied(Grant grant, String field, String why) {
    return Optional.of(
        Errors.of(
            ErrorCode.ERROR_CODE_PERMISSION_DENIED,
            field,
            "the token '" + grant.name() + "' " + why));
  }

  /** Checks access to a scope. A prefix requires access to all of its logs. */
  public static Optional<Error> schemaScope(Grant grant, SchemaScope scope) {
    if (scope.getLogPrefix().isEmpty()) {
      // The same field as for a log that does not exist.
      return log(grant, scope.getLog())
          .map(error -> error.toBuilder().setField("scope.log").build());
    }
    return LogNames.covers(grant.visibleLogs(), scope.getLogPrefix())
        ? Optional.empty()
        : denied(
            grant,
            "scope.log_prefix",
            "is for the logs " + grant.visibleLogs() + ", which do not cover all of that prefix");
  }
}
