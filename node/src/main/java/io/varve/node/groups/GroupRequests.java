package io.varve.node.groups;

import com.google.common.collect.Comparators;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Fields;
import io.varve.node.wire.Timestamps;
import io.varve.proto.v1.Answer;
import io.varve.proto.v1.AnswerDeliveriesRequest;
import io.varve.proto.v1.Claim;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.CreateGroupRequest;
import io.varve.proto.v1.DeleteGroupRequest;
import io.varve.proto.v1.DescribeGroupRequest;
import io.varve.proto.v1.FetchRequest;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.Group;
import io.varve.proto.v1.GroupName;
import io.varve.proto.v1.GroupStart;
import io.varve.proto.v1.Join;
import io.varve.proto.v1.ListGroupsRequest;
import io.varve.proto.v1.ResumeSourcesRequest;
import io.varve.proto.v1.RewindGroupRequest;
import io.varve.proto.v1.SkipEventsRequest;
import io.varve.proto.v1.UpdateGroupRequest;
import io.varve.proto.v1.Verdict;
import io.varve.sources.GroupFilters;
import io.varve.sources.LogNames;
import io.varve.statemachine.validation.AppendValidator;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Validates group requests and fills in defaults. Immutable. */
public final class GroupRequests {
  /**
   * Limit on sources behind per log. With {@link #ERROR_BYTES}, keeps a progress record within one
   * Raft entry.
   */
  static final int MAX_BEHIND = 4_096;

  static final int ERROR_BYTES = 400;
  static final int MAX_CREDIT = 4_096;

  private static final int MAX_ANSWERS = 4_096;
  private static final int MAX_CLAIMS = 8_192;
  private static final int MAX_BATCH_EVENTS = 1_000;
  private static final int MAX_ATTEMPTS = 1_000_000;
  private static final int CONSUMER_BYTES = 128;
  private static final Duration DAY = Duration.ofDays(1);

  private final AppendValidator validator;

  public GroupRequests(AppendValidator validator) {
    this.validator = validator;
  }

  public void check(CreateGroupRequest create) {
    check(create.getGroup());
    check(create.getStart(), create.getGroup().getName());
  }

  public void check(UpdateGroupRequest update) {
    Group changes = update.getGroup();
    // The stored backoff is not known yet, and may be below the default.
    check(changes.toBuilder().setBackoff(changes.getBackoff()).build());
  }

  public void check(ListGroupsRequest list) {
    checkLog("of_log", list.getOfLog());
    Fields.requireAtMost("after", list.getAfterBytes().size(), 512, "bytes");
  }

  public void check(DescribeGroupRequest describe) {
    check("group", describe.getGroup());
    requireRange("parked_offset", describe.getParkedOffset(), Integer.MAX_VALUE);
  }

  public void check(RewindGroupRequest rewind) {
    check("group", rewind.getGroup());
    check(rewind.getStart(), rewind.getGroup());
  }

  public void check(ResumeSourcesRequest resume) {
    check("group", resume.getGroup());
    checkSource(resume.getSource());
  }

  public void check(SkipEventsRequest skip) {
    check("group", skip.getGroup());
    requireOneLog("group.log", skip.getGroup());
    checkSource(skip.getSource());
    if (skip.getUpToVersion() < 1) {
      throw Fields.invalid(
          "up_to_version",
          "must be 1 to "
              + Long.MAX_VALUE
              + ", not "
              + Long.toUnsignedString(skip.getUpToVersion()));
    }
  }

  public void check(DeleteGroupRequest delete) {
    checkWhole("group", delete.getGroup());
  }

  public void check(ConsumeRequest consume) {
    if (consume.hasJoin()) {
      check(consume.getJoin());
    }
    requireRange("credit", consume.getCredit(), MAX_CREDIT);
    check(consume.getAnswersList());
  }

  public void check(FetchRequest fetch) {
    check(fetch.getJoin());
    if (fetch.getJoin().getResumable()) {
      throw Fields.invalid("join.resumable", "is only for Consume");
    }
    requireRange("limit", fetch.getLimit(), MAX_CREDIT);
    requireRange("wait", fetch.getWait(), Duration.ZERO, Duration.ofMinutes(1));
  }

  public void check(AnswerDeliveriesRequest answers) {
    check("group", answers.getGroup());
    check(answers.getAnswersList());
    for (int i = 0; i < answers.getAnswersCount(); i++) {
      // Each fetch is a new consumer, which would get the event again at once.
      if (answers.getAnswers(i).getVerdict() == Verdict.VERDICT_DEFER) {
        throw Fields.invalid("answers[" + i + "].verdict", "can be defer only in Consume");
      }
    }
  }

  /** Fills in a validated group's defaults and normalizes its name. */
  static Group completed(Group given) {
    Group.Builder group =
        given.toBuilder().setName(GroupKey.of(given.getName()).message()).clearId();
    if (!given.hasTimeToAnswer()) {
      group.getTimeToAnswerBuilder().setSeconds(30);
    }
    if (!given.hasBackoff()) {
      group.getBackoffBuilder().setSeconds(1);
    }
    if (!given.hasMaxBackoff()) {
      group.setMaxBackoff(
          group.getBackoff().getSeconds() >= 60
              ? group.getBackoff()
              : com.google.protobuf.Duration.newBuilder().setSeconds(60).build());
    }
    if (nanos(given.getRetryParked()) == 0) {
      group.clearRetryParked();
    }
    return group
        .setAttempts(given.getAttempts() == 0 ? 10 : given.getAttempts())
        .setMaxBehind(given.getMaxBehind() == 0 ? MAX_BEHIND : given.getMaxBehind())
        .build();
  }

  /** Applies validated changes; refuses them if they contradict the settings that are kept. */
  static Group updated(Group previous, Group changes) {
    Group.Builder group = previous.toBuilder();
    // Unlike mergeFrom, this replaces a duration as a whole.
    changes.getAllFields().forEach(group::setField);
    if (GroupFilters.same(group.getFilter(), previous.getFilter())) {
      keepFilter(previous, group);
    } else if (GroupFilters.same(group.getFilter(), Filter.getDefaultInstance())) {
      group.clearFilter();
    }
    Group whole = completed(group.build());
    checkDurations(whole);
    return whole.toBuilder().setId(previous.getId()).build();
  }

  static void keepFilter(Group existing, Group.Builder wanted) {
    if (existing.hasFilter()) {
      wanted.setFilter(existing.getFilter());
    } else {
      wanted.clearFilter();
    }
  }

  /** Converts a validated duration. */
  static long nanos(com.google.protobuf.Duration duration) {
    return TimeUnit.SECONDS.toNanos(duration.getSeconds()) + duration.getNanos();
  }

  private void check(Group group) {
    checkWhole("group.name", group.getName());
    if (group.hasFilter()) {
      Errors.throwIfRefused(validator.checkLive(group.getFilter(), "group.filter"));
    }
    requireRange("group.attempts", group.getAttempts(), MAX_ATTEMPTS);
    requireRange("group.max_behind", group.getMaxBehind(), MAX_BEHIND);
    com.google.protobuf.Duration retry = group.getRetryParked();
    if (retry.getSeconds() != 0 || retry.getNanos() != 0) {
      requireRange("group.retry_parked", retry, Duration.ofSeconds(1), DAY);
    }
    checkDurations(completed(group));
  }

  private static void checkDurations(Group whole) {
    requireRange("group.time_to_answer", whole.getTimeToAnswer(), Duration.ofMillis(100), DAY);
    requireRange("group.backoff", whole.getBackoff(), Duration.ZERO, DAY);
    requireRange(
        "group.max_backoff",
        whole.getMaxBackoff(),
        Duration.ofNanos(nanos(whole.getBackoff())),
        DAY);
  }

  private static void check(GroupStart start, GroupName group) {
    if (start.hasAfterHead() && !start.getAfterHead()) {
      throw Fields.invalid("start.after_head", "must be true when it is set");
    }
    if (start.hasAfterPosition()) {
      requireOneLog("start.after_position", group);
    }
    if (!Timestamps.isValid(start.getAfterTime())) {
      throw Fields.invalid("start.after_time", "must be in the years 1 to 9999");
    }
  }

  private static void check(Join join) {
    check("join.group", join.getGroup());
    Fields.requireAtMost("join.consumer", join.getConsumerBytes().size(), CONSUMER_BYTES, "bytes");
    requireRange("join.batch_events", join.getBatchEvents(), MAX_BATCH_EVENTS);
    Fields.requireAtMost("join.claims", join.getClaimsCount(), MAX_CLAIMS, "entries");
    for (int i = 0; i < join.getClaimsCount(); i++) {
      check("join.claims[" + i + "]", join.getClaims(i));
    }
    if (join.getClaimsCount() > 0 && !join.getResumable()) {
      throw Fields.invalid("join.claims", "needs join.resumable");
    }
  }

  private static void check(String field, Claim claim) {
    checkLog(field + ".log", claim.getLog());
    List<Long> versions = claim.getVersionsList();
    Fields.requireAtMost(field + ".versions", versions.size(), MAX_BATCH_EVENTS, "entries");
    if (versions.isEmpty()
        || versions.get(0) < 1
        || !Comparators.isInStrictOrder(versions, Long::compare)) {
      throw Fields.invalid(field + ".versions", "must be one or more versions in ascending order");
    }
  }

  private static void check(List<Answer> answers) {
    Fields.requireAtMost("answers", answers.size(), MAX_ANSWERS, "entries");
    for (int i = 0; i < answers.size(); i++) {
      Answer answer = answers.get(i);
      Verdict verdict = answer.getVerdict();
      if (verdict == Verdict.VERDICT_UNSPECIFIED || verdict == Verdict.UNRECOGNIZED) {
        throw Fields.invalid(
            "answers[" + i + "].verdict",
            "is required: acknowledge, refuse, hand back, defer or more time");
      }
      if (answer.getHandled() != 0) {
        requireRange("answers[" + i + "].handled", answer.getHandled(), MAX_BATCH_EVENTS - 1);
        if (verdict == Verdict.VERDICT_ACKNOWLEDGE || verdict == Verdict.VERDICT_MORE_TIME) {
          throw Fields.invalid(
              "answers[" + i + "].handled", "is only for refusing, handing back and deferring");
        }
      }
    }
  }

  private static void checkWhole(String field, GroupName name) {
    check(field, name);
    if (!name.getLogPrefix().isEmpty() && !name.getLog().isEmpty()) {
      throw Fields.invalid(
          field + ".log", "must not be set with log_prefix: this call applies to the whole group");
    }
  }

  private static void check(String field, GroupName name) {
    if (!LogNames.isName(name.getName())) {
      throw Fields.invalid(field + ".name", "must be " + LogNames.RULE);
    }
    checkLog(field + ".log", name.getLog());
    checkLog(field + ".log_prefix", name.getLogPrefix());
    if (!name.getLog().isEmpty() && !name.getLog().startsWith(name.getLogPrefix())) {
      throw Fields.invalid(field + ".log", "does not begin with log_prefix");
    }
  }

  private static void checkLog(String field, String log) {
    if (!log.isEmpty() && (!LogNames.isName(log) || LogNames.isSystem(log))) {
      throw Fields.invalid(
          field, "must be empty, or " + LogNames.RULE + ", not beginning with '_'");
    }
  }

  private static void requireOneLog(String field, GroupName name) {
    if (!name.getLogPrefix().isEmpty() && name.getLog().isEmpty()) {
      throw Fields.invalid(
          field, "requires a log to be named, since the group covers a prefix of logs");
    }
  }

  private void checkSource(String source) {
    Errors.throwIfRefused(validator.checkPrefix(source, "source"));
  }

  private static void requireRange(String field, int unsigned, int max) {
    if (unsigned < 0 || unsigned > max) {
      throw Fields.invalid(
          field, "is " + Integer.toUnsignedString(unsigned) + "; the limit is " + max);
    }
  }

  private static void requireRange(
      String field, com.google.protobuf.Duration value, Duration min, Duration max) {
    if (value.getSeconds() < 0
        || value.getSeconds() > max.toSeconds()
        || value.getNanos() < 0
        || value.getNanos() > 999_999_999
        || nanos(value) < min.toNanos()
        || nanos(value) > max.toNanos()) {
      throw Fields.invalid(
          field,
          "is %d s and %d ns; it must be %d ms to %d s"
              .formatted(value.getSeconds(), value.getNanos(), min.toMillis(), max.toSeconds()));
    }
  }
}
