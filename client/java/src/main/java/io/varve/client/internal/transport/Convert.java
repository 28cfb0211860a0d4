package io.varve.client.internal.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.varve.client.AppendResult;
import io.varve.client.Bytes;
import io.varve.client.ClusterDescription;
import io.varve.client.ConcurrencyScope;
import io.varve.client.Condition;
import io.varve.client.Event;
import io.varve.client.ExpectedVersion;
import io.varve.client.ExpectedVersion.Exactly;
import io.varve.client.FieldMatch;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.InternalException;
import io.varve.client.LogDescription;
import io.varve.client.NewEvent;
import io.varve.client.Origin;
import io.varve.client.Reaction;
import io.varve.client.ReadConsistency;
import io.varve.client.SchemaViolation;
import io.varve.client.Timer;
import io.varve.client.internal.api.NodeReport;
import io.varve.client.internal.text.Names;
import io.varve.proto.v1.Appended;
import io.varve.proto.v1.BroadFilter;
import io.varve.proto.v1.Conflict;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Existence;
import io.varve.proto.v1.FailedCondition;
import io.varve.proto.v1.LogInfo;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.MemberRole;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.SourceVersion;
import io.varve.sources.FieldFilters;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Converts between public API types and protobuf messages. */
public final class Convert {

  private Convert() {}

  // ---- to the wire ----

  public static io.varve.proto.v1.NewEvent event(NewEvent event) {
    io.varve.proto.v1.NewEvent.Builder to =
        io.varve.proto.v1.NewEvent.newBuilder()
            .setSource(Names.require(event.source(), "source"))
            .setType(Names.require(event.type(), "type"))
            .setSourceType(Names.require(event.sourceType(), "sourceType"))
            .setStreamType(Names.require(event.streamType(), "streamType"))
            .setStreamId(Names.require(event.streamId(), "streamId"))
            .addAllTags(Names.requireAll(event.tags(), "tag"))
            .setKey(Names.require(event.key(), "key"))
            .setTombstone(event.tombstone())
            .setData(bytes(event.data()))
            .setContentType(Names.require(event.contentType(), "contentType"))
            .setMetadata(bytes(event.metadata()))
            .setId(Names.require(event.id(), "id"));
    event.occurred().ifPresent(at -> to.setOccurred(timestamp(at)));
    return to.build();
  }

  public static io.varve.proto.v1.NewEvent timer(Timer timer) {
    io.varve.proto.v1.NewEvent.Builder to =
        timer
            .newEvent()
            .map(event -> event(event).toBuilder().clearSource())
            .orElseGet(io.varve.proto.v1.NewEvent::newBuilder);
    io.varve.proto.v1.Timer.Builder when =
        to.getTimerBuilder().setSource(timer.source()).setName(timer.name()).setCancel(true);
    timer.at().ifPresent(at -> when.setAt(timestamp(at)));
    timer
        .delay()
        .ifPresent(delay ->
            when.getDelayBuilder().setSeconds(delay.getSeconds()).setNanos(delay.getNano()));
    return to.build();
  }

  public static io.varve.proto.v1.Condition condition(Condition condition) {
    io.varve.proto.v1.Condition.Builder to = io.varve.proto.v1.Condition.newBuilder();
    if (condition instanceof ExpectedVersion expected) {
      io.varve.proto.v1.ExpectedVersion.Builder version = to.getExpectedVersionBuilder();
      version.setSource(expected.source());
      if (expected.expected() instanceof Exactly exactly) {
        version.setExactly(exactly.version());
      } else if (expected.expected() == ExpectedVersion.Existence.MUST_EXIST) {
        version.setExistence(Existence.EXISTENCE_MUST_EXIST);
      } else {
        version.setExistence(Existence.EXISTENCE_MUST_NOT_EXIST);
      }
    } else if (condition instanceof ConcurrencyScope scope) {
      to.getConcurrencyScopeBuilder().setFilter(filter(scope.filter())).setAfter(scope.after());
    } else {
      throw new AssertionError("unsupported condition type: " + condition.getClass());
    }
    return to.build();
  }

  public static io.varve.proto.v1.Filter filter(Filter filter) {
    List<io.varve.proto.v1.FilterItem> items = filter.anyOf().stream().map(Convert::item).toList();
    io.varve.proto.v1.Filter.Builder to = io.varve.proto.v1.Filter.newBuilder();
    if (filter.exceptTypes().isEmpty()) {
      return FieldFilters.wrap(to.addAllAnyOf(items).build());
    }
    BroadFilter.Builder broad =
        filter.sourcePrefixes().isEmpty()
            ? to.getBroadBuilder()
            : to.getPrefixedBuilder().addAllSourcePrefixes(filter.sourcePrefixes()).getOfBuilder();
    broad.addAllAnyOf(items).addAllExceptTypes(filter.exceptTypes().get());
    return FieldFilters.wrap(to.build());
  }

  private static io.varve.proto.v1.FilterItem item(FilterItem item) {
    return io.varve.proto.v1.FilterItem.newBuilder()
        .setSource(item.source())
        .setSourceType(item.sourceType())
        .setStreamType(item.streamType())
        .setStreamId(item.streamId())
        .addAllTypes(item.types())
        .addAllTags(item.tags())
        .addAllFields(fields(item.fields()))
        .build();
  }

  public static List<io.varve.proto.v1.FieldMatch> fields(List<FieldMatch> fields) {
    return fields.isEmpty()
        ? List.of()
        : fields.stream()
            .map(field ->
                io.varve.proto.v1.FieldMatch.newBuilder()
                    .setIndex(field.index())
                    .setValue(field.value())
                    .build())
            .toList();
  }

  public static io.varve.proto.v1.ReadConsistency consistency(ReadConsistency consistency) {
    return io.varve.proto.v1.ReadConsistency.newBuilder()
        .setLocal(consistency.answersLocally())
        .setAtLeast(consistency.atLeast())
        .build();
  }

  public static io.varve.proto.v1.Origin origin(Origin origin) {
    return io.varve.proto.v1.Origin.newBuilder()
        .setClientId(origin.clientId())
        .setBufferId(origin.bufferId())
        .setFirstSequence(origin.firstSequence())
        .addAllVoids(origin.voids())
        .build();
  }

  public static io.varve.proto.v1.Reaction reaction(Reaction reaction) {
    return io.varve.proto.v1.Reaction.newBuilder()
        .setGroupId(Uuids.toBytes(reaction.group()))
        .setLog(reaction.log())
        .setSource(reaction.source())
        .setVersion(reaction.version())
        .build();
  }

  private static ByteString bytes(Bytes bytes) {
    return bytes.isEmpty() ? ByteString.EMPTY : ByteString.copyFrom(bytes.asByteBuffer());
  }

  public static Timestamp timestamp(Instant instant) {
    return Timestamp.newBuilder()
        .setSeconds(instant.getEpochSecond())
        .setNanos(instant.getNano())
        .build();
  }

  // ---- from the wire ----

  public static Event event(RecordedEvent from) {
    return new Event(
        from.getPosition(),
        from.getSource(),
        from.getVersion(),
        from.getType(),
        from.getSourceType(),
        from.getStreamType(),
        from.getStreamId(),
        from.getTagsList(),
        from.getKey(),
        from.getTombstone(),
        bytes(from.getData()),
        from.getContentType(),
        bytes(from.getMetadata()),
        from.hasOccurred() ? Optional.of(instant(from.getOccurred())) : Optional.empty(),
        instant(from.getRecorded()),
        from.getId(),
        from.getClientId(),
        from.getBufferId(),
        from.getClientSequence());
  }

  public static NewEvent newEvent(io.varve.proto.v1.NewEvent from) {
    return new NewEvent(
        from.getSource(),
        from.getType(),
        from.getSourceType(),
        from.getStreamType(),
        from.getStreamId(),
        from.getTagsList(),
        from.getKey(),
        from.getTombstone(),
        bytes(from.getData()),
        from.getContentType(),
        bytes(from.getMetadata()),
        from.hasOccurred() ? Optional.of(instant(from.getOccurred())) : Optional.empty(),
        from.getId());
  }

  public static AppendResult.Appended appended(Appended from) {
    Map<String, Long> versions;
    if (from.getVersionsCount() == 1) {
      SourceVersion only = from.getVersions(0);
      versions = Map.of(only.getSource(), only.getVersion());
    } else {
      versions = new LinkedHashMap<>();
      for (SourceVersion version : from.getVersionsList()) {
        versions.put(version.getSource(), version.getVersion());
      }
    }
    return new AppendResult.Appended(
        from.getFirstPosition(),
        from.getLastPosition(),
        versions,
        instant(from.getRecorded()),
        from.getReplayed(),
        from.getOriginPositionsList(),
        from.getUncompared(),
        from.getDoneBefore(),
        from.getCauseErased());
  }

  public static AppendResult.Conflict conflict(Conflict from) {
    List<AppendResult.FailedCondition> failed = new ArrayList<>(from.getFailedCount());
    for (FailedCondition condition : from.getFailedList()) {
      failed.add(
          new AppendResult.FailedCondition(
              condition.getIndex(),
              condition(condition.getExpected()),
              condition.getFoundVersion(),
              condition.hasNewest()
                  ? Optional.of(
                      new AppendResult.ConflictingEvent(
                          condition.getNewest().getPosition(),
                          condition.getNewest().getSource(),
                          condition.getNewest().getType()))
                  : Optional.empty()));
    }
    return new AppendResult.Conflict(failed);
  }

  public static Condition condition(io.varve.proto.v1.Condition from) {
    switch (from.getKindCase()) {
      case EXPECTED_VERSION -> {
        io.varve.proto.v1.ExpectedVersion version = from.getExpectedVersion();
        if (version.hasExactly()) {
          return ExpectedVersion.exactly(version.getSource(), version.getExactly());
        }
        return version.getExistence() == Existence.EXISTENCE_MUST_EXIST
            ? ExpectedVersion.exists(version.getSource())
            : ExpectedVersion.notExists(version.getSource());
      }
      case CONCURRENCY_SCOPE -> {
        return new ConcurrencyScope(
            filter(from.getConcurrencyScope().getFilter()), from.getConcurrencyScope().getAfter());
      }
      case KIND_NOT_SET -> {}
    }
    throw new IllegalStateException("the server reported a condition type unknown to this client");
  }

  public static Filter filter(io.varve.proto.v1.Filter sent) {
    io.varve.proto.v1.Filter from = FieldFilters.unwrap(sent);
    if (!from.hasBroad() && !from.hasPrefixed()) {
      return new Filter(items(from.getAnyOfList()));
    }
    BroadFilter broad = from.hasBroad() ? from.getBroad() : from.getPrefixed().getOf();
    return new Filter(
        items(broad.getAnyOfList()),
        Optional.of(broad.getExceptTypesList()),
        from.getPrefixed().getSourcePrefixesList());
  }

  private static List<FilterItem> items(List<io.varve.proto.v1.FilterItem> from) {
    List<FilterItem> items = new ArrayList<>(from.size());
    for (io.varve.proto.v1.FilterItem item : from) {
      items.add(
          new FilterItem(
              item.getSource(),
              item.getSourceType(),
              item.getStreamType(),
              item.getStreamId(),
              item.getTypesList(),
              item.getTagsList(),
              item.getFieldsList().stream()
                  .map(field -> new FieldMatch(field.getIndex(), field.getValue()))
                  .toList()));
    }
    return items;
  }

  public static ClusterDescription description(DescribeResponse from) {
    List<ClusterDescription.Member> members = new ArrayList<>(from.getMembersCount());
    for (Member member :
        Stream.concat(from.getMembersList().stream(), from.getStandbysList().stream()).toList()) {
      members.add(
          new ClusterDescription.Member(
              member.getId(),
              member.getClientAddress(),
              member.getPeerAddress(),
              role(member.getRole()),
              member.getReachable(),
              member.getHead(),
              member.getAppliedIndex(),
              member.getListener(),
              member.getReachable() ? Math.max(1, member.getFormatLevel()) : 0,
              Optional.of(member.getLink())
                  .filter(link -> member.hasLink())
                  .map(link ->
                      new ClusterDescription.Link(
                          Duration.ofMillis(link.getSilentMillis()),
                          link.getRefillBytes(),
                          link.getRefillSentBytes())),
              Optional.of(member.getDiverged()).filter(why -> !why.isEmpty())));
    }
    return new ClusterDescription(
        Uuids.fromBytes(from.getClusterId()),
        Uuids.fromBytes(from.getLogIdentity()),
        from.getNodeId(),
        from.getLeaderId().isEmpty() ? Optional.empty() : Optional.of(from.getLeaderId()),
        from.getTerm(),
        members,
        from.getRemovedMembersList(),
        Math.max(1, from.getFormatLevel()),
        from.getStandbysList().stream().map(Member::getId).toList());
  }

  public static LogDescription description(LogInfo log) {
    return new LogDescription(
        log.getName(),
        Uuids.fromBytes(log.getLogIdentity())
            .orElseThrow(
                () -> new InternalException("the node's response has no log identity", null)),
        log.getHead(),
        log.getBytes(),
        log.hasCreated() ? Optional.of(instant(log.getCreated())) : Optional.empty(),
        Optional.of(log.getMovedTo()).filter(id -> !id.isEmpty()));
  }

  public static NodeReport nodeReport(DescribeResponse from) {
    io.varve.proto.v1.NodeReport node = from.getNode();
    return new NodeReport(
        from.getNodeId(),
        node.getVersion(),
        instant(node.getClockMillis()),
        instant(node.getStartedMillis()),
        node.getProcessId(),
        node.getAdminAddress(),
        node.getStoreBytes(),
        node.getDiskFreeBytes(),
        node.getDiskReservedBytes(),
        node.getDiskSizeBytes(),
        node.getNotReady(),
        node.getRemarksList());
  }

  private static Optional<Instant> instant(long millis) {
    return millis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(millis));
  }

  private static ClusterDescription.Role role(MemberRole role) {
    return switch (role) {
      case MEMBER_ROLE_LEADER -> ClusterDescription.Role.LEADER;
      case MEMBER_ROLE_FOLLOWER -> ClusterDescription.Role.FOLLOWER;
      case MEMBER_ROLE_CANDIDATE -> ClusterDescription.Role.CANDIDATE;
      case MEMBER_ROLE_LISTENER -> ClusterDescription.Role.LISTENER;
      case MEMBER_ROLE_WAITING -> ClusterDescription.Role.WAITING;
      case MEMBER_ROLE_UNSPECIFIED, UNRECOGNIZED -> ClusterDescription.Role.UNKNOWN;
    };
  }

  public static Bytes bytes(ByteString bytes) {
    return bytes.isEmpty() ? Bytes.empty() : Bytes.wrap(bytes.toByteArray());
  }

  public static Instant instant(Timestamp timestamp) {
    return Instant.ofEpochSecond(timestamp.getSeconds(), timestamp.getNanos());
  }

  public static SchemaViolation violation(io.varve.proto.v1.SchemaViolation message) {
    return new SchemaViolation(message.getPointer(), message.getRule(), message.getDetail());
  }
}
