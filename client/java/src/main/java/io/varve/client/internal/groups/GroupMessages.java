package io.varve.client.internal.groups;

import io.varve.client.Delivery;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.Group;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStart;
import io.varve.client.GroupStatus;
import io.varve.client.GroupUpdate;
import io.varve.client.internal.api.Answer;
import io.varve.client.internal.transport.Convert;
import io.varve.client.internal.transport.Uuids;
import io.varve.proto.v1.Claim;
import io.varve.proto.v1.DescribeGroupResponse;
import io.varve.proto.v1.GroupName;
import io.varve.proto.v1.Verdict;
import io.varve.sources.GroupFilters;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/** Converts between the public consumer group types and protobuf messages. */
public final class GroupMessages {
  /** More than a node stores of an error message. */
  private static final int ERROR_CHARACTERS = 1_000;

  private GroupMessages() {}

  public static io.varve.proto.v1.Group group(GroupName name, GroupSettings settings) {
    io.varve.proto.v1.Group.Builder group =
        io.varve.proto.v1.Group.newBuilder()
            .setName(name)
            .setTimeToAnswer(duration(settings.timeToAnswer()))
            .setAttempts(settings.attempts())
            .setBackoff(duration(settings.backoff()))
            .setMaxBackoff(duration(settings.maxBackoff()))
            .setMaxBehind(settings.maxBehind());
    settings.filter().map(Convert::filter).ifPresent(group::setFilter);
    if (!settings.retryParked().isZero()) {
      group.setRetryParked(duration(settings.retryParked()));
    }
    return group.build();
  }

  public static io.varve.proto.v1.Group changes(GroupName name, GroupUpdate changes) {
    io.varve.proto.v1.Group.Builder group = io.varve.proto.v1.Group.newBuilder().setName(name);
    changes.timeToAnswer().map(GroupMessages::duration).ifPresent(group::setTimeToAnswer);
    changes.filter().map(Convert::filter).ifPresent(group::setFilter);
    changes.attempts().ifPresent(group::setAttempts);
    changes.backoff().map(GroupMessages::duration).ifPresent(group::setBackoff);
    changes.maxBackoff().map(GroupMessages::duration).ifPresent(group::setMaxBackoff);
    changes.maxBehind().ifPresent(group::setMaxBehind);
    changes.retryParked().map(GroupMessages::duration).ifPresent(group::setRetryParked);
    return group.build();
  }

  public static io.varve.proto.v1.GroupStart start(GroupStart start) {
    io.varve.proto.v1.GroupStart.Builder to = io.varve.proto.v1.GroupStart.newBuilder();
    if (start instanceof GroupStart.AfterPosition after) {
      to.setAfterPosition(after.position());
    } else if (start instanceof GroupStart.AfterTime after) {
      to.setAfterTime(Convert.timestamp(after.time()));
    } else if (Objects.requireNonNull(start, "start") == GroupStart.Edge.HEAD) {
      to.setAfterHead(true);
    }
    return to.build();
  }

  public static io.varve.proto.v1.Answer answer(Answer answer) {
    return io.varve.proto.v1.Answer.newBuilder()
        .setDelivery(answer.delivery())
        .setVerdict(
            switch (answer.verdict()) {
              case ACKNOWLEDGE -> Verdict.VERDICT_ACKNOWLEDGE;
              case REFUSE -> Verdict.VERDICT_REFUSE;
              case HAND_BACK -> Verdict.VERDICT_HAND_BACK;
              case DEFER -> Verdict.VERDICT_DEFER;
              case MORE_TIME -> Verdict.VERDICT_MORE_TIME;
            })
        .setHandled(answer.handled())
        .setError(answer.error().substring(0, Math.min(answer.error().length(), ERROR_CHARACTERS)))
        .build();
  }

  public static com.google.protobuf.Duration duration(Duration duration) {
    return com.google.protobuf.Duration.newBuilder()
        .setSeconds(duration.getSeconds())
        .setNanos(duration.getNano())
        .build();
  }

  private static Duration duration(com.google.protobuf.Duration duration) {
    return Duration.ofSeconds(duration.getSeconds(), duration.getNanos());
  }

  public static Group group(io.varve.proto.v1.Group from) {
    GroupName name = from.getName();
    boolean isPrefix = !name.getLogPrefix().isEmpty();
    return new Group(
        name.getName(),
        isPrefix ? name.getLogPrefix() : name.getLog(),
        isPrefix,
        Uuids.fromBytes(from.getId()).orElseThrow(),
        new GroupSettings(
            from.hasFilter() ? Optional.of(Convert.filter(from.getFilter())) : Optional.empty(),
            duration(from.getTimeToAnswer()),
            from.getAttempts(),
            duration(from.getBackoff()),
            duration(from.getMaxBackoff()),
            from.getMaxBehind(),
            duration(from.getRetryParked())));
  }

  public static List<Delivery> deliveries(List<io.varve.proto.v1.Delivery> from) {
    List<Delivery> deliveries = new ArrayList<>(from.size());
    for (io.varve.proto.v1.Delivery one : from) {
      List<Event> events = new ArrayList<>(one.getEventsCount());
      one.getEventsList().forEach(event -> events.add(Convert.event(event)));
      deliveries.add(
          new Delivery(
              one.getNumber(),
              Uuids.fromBytes(one.getGroupId()).orElseThrow(),
              one.getLog(),
              events,
              one.getAttempt()));
    }
    return deliveries;
  }

  public static GroupStatus status(DescribeGroupResponse from, boolean ofOneLog) {
    return new GroupStatus(
        group(from.getGroup()),
        from.getWaiting(),
        from.getAtLeast(),
        from.hasOldest() ? Optional.of(Convert.instant(from.getOldest())) : Optional.empty(),
        ofOneLog ? OptionalLong.of(from.getCheckpoint()) : OptionalLong.empty(),
        from.getConsumersList().stream()
            .map(one -> new GroupStatus.Consumer(one.getName(), one.getOpen()))
            .toList(),
        from.getParkedSources(),
        from.getParkedEvents(),
        from.getParkedList().stream()
            .map(one ->
                new GroupStatus.Parked(
                    one.getLog(),
                    one.getSource(),
                    one.getVersion(),
                    one.getPosition(),
                    one.getAttempts(),
                    one.getError(),
                    Convert.instant(one.getSince()),
                    one.getEvents(),
                    one.getErasureNotice()))
            .toList(),
        from.getStalledLogsList(),
        from.getFailingSources(),
        from.getFailingList().stream()
            .map(one ->
                new GroupStatus.Failing(
                    one.getLog(),
                    one.getSource(),
                    one.getVersion(),
                    one.getPosition(),
                    one.getAttempts(),
                    one.getError()))
            .toList());
  }

  public static Claim claim(Delivery delivery) {
    Claim.Builder claim = Claim.newBuilder().setDelivery(delivery.number()).setLog(delivery.log());
    delivery
        .events()
        .forEach(event ->
            claim.addVersions(event.source().isEmpty() ? event.position() : event.version()));
    return claim.build();
  }

  /** Returns whether a group with one filter receives every event that the other selects. */
  public static boolean filterCovers(GroupSettings group, GroupSettings other) {
    return GroupFilters.covers(
        Convert.filter(group.filter().orElseGet(Filter::anyEvent)),
        Convert.filter(other.filter().orElseGet(Filter::anyEvent)));
  }
}
