package io.varve.node.security;

import com.google.common.base.Ascii;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.CopyStoreRequest;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DropLogRequest;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.GetAppendRequest;
import io.varve.proto.v1.GetChainHashRequest;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.GetOriginRequest;
import io.varve.proto.v1.GetPositionRequest;
import io.varve.proto.v1.GetSourceRequest;
import io.varve.proto.v1.ListLogsRequest;
import io.varve.proto.v1.ListRulesRequest;
import io.varve.proto.v1.ListSourcesRequest;
import io.varve.proto.v1.NoteBackupRequest;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadLatestRequest;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.SetRuleRequest;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.TrimRequest;
import io.varve.proto.v1.WatchLogsRequest;
import io.varve.sources.LogNames;
import io.varve.sources.OwnSource;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** Which request needs which right. One that is not named here is for administrators. */
public final class Permissions {
  /** Clients find the leader by these, and they tell nothing of events. */
  private static final Set<Class<?>> FOR_EVERY_TOKEN =
      Set.of(
          GetHeadRequest.class,
          DescribeRequest.class,
          ListLogsRequest.class,
          WatchLogsRequest.class,
          ServerReflectionRequest.class);

  private Permissions() {}

  /** Why a request of the API is refused, if it is. */
  public static Optional<Error> check(Grant grant, Object request) {
    // Any request that names a log, also one of a later release.
    FieldDescriptor field =
        request instanceof Message message
            ? message.getDescriptorForType().findFieldByName("log")
            : null;
    if (request instanceof Message message && GroupPermissions.isAboutGroups(message)) {
      return GroupPermissions.check(grant, message);
    }
    if (request instanceof Message message && SchemaPermissions.isAboutSchemas(message)) {
      return SchemaPermissions.check(grant, message);
    }
    Optional<Error> elsewhere =
        field == null ? Optional.empty() : log(grant, (String) ((Message) request).getField(field));
    return elsewhere.or(() -> withinLog(grant, request));
  }

  /** The same for one append of a stream. */
  public static Optional<Error> check(Grant grant, String log, Append append) {
    return log(grant, log).or(() -> append(grant, append));
  }

  /** A caller cannot tell a log that is not its own from one that does not exist. */
  static Optional<Error> log(Grant grant, String log) {
    if (grant.mayUse(log)) {
      return Optional.empty();
    }
    return LogNames.isDefault(log)
        ? denied(
            grant, "log", "is for the logs " + grant.logs() + ", and the call names none of them")
        : Optional.of(Errors.noLog(log));
  }

  private static Optional<Error> withinLog(Grant grant, Object request) {
    if (request instanceof CreateLogsRequest create) {
      return right(grant, Right.CREATE_LOGS, "")
          .or(
              () ->
                  create.getNamesList().stream()
                      .filter(name -> !grant.mayUse(name))
                      .findFirst()
                      .flatMap(name -> denied(grant, "names", "is for the logs " + grant.logs())));
    } else if (request instanceof DropLogRequest drop) {
      return right(grant, Right.DROP_LOGS, "").or(() -> log(grant, drop.getName()));
    } else if (request instanceof EraseRequest || request instanceof GetErasureStatusRequest) {
      return right(grant, Right.ERASE, "");
    } else if (request instanceof SetRuleRequest || request instanceof TrimRequest) {
      return right(grant, Right.RULES, "");
    } else if (request instanceof ListRulesRequest) {
      return grant.has(Right.READ) && grant.covers("")
          ? Optional.empty()
          : right(grant, Right.RULES, "");
    } else if (request instanceof AppendRequest single) {
      return append(grant, single.getAppend());
    } else if (request instanceof GetAppendRequest) {
      return right(grant, Right.APPEND, "");
    } else if (request instanceof ReadRequest read) {
      if (grant.has(Right.BACKUP) && namesOwnSourcesOnly(read.getFilter())) {
        // A backup keeps revocations beside its files.
        return Optional.empty();
      }
      return read.hasFilter()
          ? read(grant, read.getFilter())
          : read(grant, read.getSource(), "source");
    } else if (request instanceof ReadBatchRequest batch) {
      return batch.getReadsList().stream()
          .flatMap(
              one -> check(grant, one.hasSource() ? one.getSource() : one.getEvents()).stream())
          .findFirst();
    } else if (request instanceof SubscribeRequest follow) {
      return follow.hasFilter()
          ? read(grant, follow.getFilter())
          : read(grant, follow.getSource(), "source");
    } else if (request instanceof GetSourceRequest version) {
      // Who may append learns the version from a conflict anyway.
      return source(grant, version.getSource(), "source");
    } else if (request instanceof ReadLatestRequest latest) {
      return latest.getSourcePrefix().isEmpty()
          ? read(grant, latest.getSource(), "source")
          : read(grant, latest.getSourcePrefix(), "source_prefix");
    } else if (request instanceof ListSourcesRequest list) {
      return read(grant, list.getPrefix(), "prefix");
    } else if (request instanceof GetPositionRequest || request instanceof GetChainHashRequest) {
      return right(grant, Right.READ, "");
    } else if (request instanceof GetOriginRequest) {
      return right(grant, Right.GATEWAY, "");
    } else if (request instanceof CopyStoreRequest || request instanceof NoteBackupRequest) {
      return right(grant, Right.BACKUP, "");
    }
    return FOR_EVERY_TOKEN.contains(request.getClass())
        ? Optional.empty()
        : right(grant, Right.ADMINISTER, "");
  }

  private static boolean namesOwnSourcesOnly(Filter filter) {
    return filter.getAnyOfCount() > 0
        && !filter.hasBroad()
        && !filter.hasPrefixed()
        && filter.getAnyOfList().stream().allMatch(item -> OwnSource.isReserved(item.getSource()));
  }

  private static Optional<Error> append(Grant grant, Append append) {
    Optional<Error> error =
        append.hasRecorded()
            ? right(grant, Right.ADMINISTER, "append.recorded")
            : append.hasOrigin()
                ? right(grant, Right.GATEWAY, "append.origin")
                : right(grant, Right.APPEND, "");
    for (int i = 0; error.isEmpty() && i < append.getEventsCount(); i++) {
      String source = append.getEvents(i).getSource();
      if (OwnSource.isReserved(source)) {
        error = reserved(grant, source, "append.events[" + i + "].source");
      } else if (!grant.covers(source)) {
        error = source(grant, source, "append.events[" + i + "].source");
      }
    }
    // A conflict tells of the sources that a condition looks at.
    for (int i = 0; error.isEmpty() && i < append.getConditionsCount(); i++) {
      Condition condition = append.getConditions(i);
      if (condition.hasConcurrencyScope()) {
        error =
            filter(
                grant, condition.getConcurrencyScope().getFilter(), "append.conditions[" + i + "]");
      } else if (!grant.covers(condition.getExpectedVersion().getSource())) {
        error =
            source(
                grant, condition.getExpectedVersion().getSource(), "append.conditions[" + i + "]");
      }
    }
    return error;
  }

  private static Optional<Error> reserved(Grant grant, String source, String field) {
    OwnSource.Writer writer = OwnSource.writerOf(source).orElseThrow();
    if (writer == OwnSource.Writer.NODE && !grant.equals(Grant.NODE)) {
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

  private static Optional<Error> read(Grant grant, String source, String field) {
    return right(grant, Right.READ, "").or(() -> source(grant, source, field));
  }

  private static Optional<Error> read(Grant grant, Filter filter) {
    return right(grant, Right.READ, "").or(() -> filter(grant, filter, "filter"));
  }

  private static Optional<Error> filter(Grant grant, Filter filter, String field) {
    if (grant.covers("")) {
      return Optional.empty();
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

  /** An empty source stands for all of them. */
  private static Optional<Error> source(Grant grant, String source, String field) {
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

  static Optional<Error> right(Grant grant, Right right, String field) {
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
}
