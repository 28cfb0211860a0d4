package io.varve.cli.groups;

import io.varve.cli.text.Counts;
import io.varve.cli.text.TextTable;
import io.varve.client.Filter;
import io.varve.client.Group;
import io.varve.client.GroupSettings;
import io.varve.client.GroupStatus;
import io.varve.client.internal.json.FilterJson;
import io.varve.client.internal.text.Printable;
import io.varve.config.DurationText;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Formats consumer groups as text. */
public final class GroupText {
  private GroupText() {}

  /** Returns the command that describes a group. */
  public static String describeCommand(Group group) {
    return "varve group describe "
        + group.name()
        + (group.isPrefix() ? " --log-prefix " : " --log ")
        + group.logs();
  }

  /** Returns a group's log, or its log prefix followed by an asterisk. */
  public static String logs(Group group) {
    return group.logs() + (group.isPrefix() ? "*" : "");
  }

  static String span(Duration span) {
    // Released versions print 0ms in JSON.
    return span.isZero() ? "0ms" : DurationText.format(span);
  }

  static String filter(Optional<Filter> filter) {
    return filter.map(FilterJson::text).orElse("all events");
  }

  static String interval(Duration retryParked) {
    return retryParked.isZero() ? "off" : span(retryParked);
  }

  static String waiting(GroupStatus status) {
    return (status.atLeast() ? "at least " : "") + Counts.of(status.waiting(), "waiting event");
  }

  static String of(GroupStatus status, int parkedOffset, Instant now) {
    GroupSettings settings = status.group().settings();
    List<String> lines = new ArrayList<>();
    lines.add(
        "%s of %s: %s%s"
            .formatted(
                status.group().name(),
                logs(status.group()),
                waiting(status),
                status
                    .oldest()
                    .map(oldest -> ", the oldest for " + age(Duration.between(oldest, now)))
                    .orElse("")));
    status.checkpoint().ifPresent(position -> lines.add("done up to position " + position));
    lines.add(
        "%s; ack timeout %s; %s, %s to %s apart; retry-parked %s"
            .formatted(
                filter(settings.filter()),
                span(settings.timeToAnswer()),
                Counts.of(settings.attempts(), "attempt"),
                span(settings.backoff()),
                span(settings.maxBackoff()),
                interval(settings.retryParked())));
    lines.add(Counts.of(status.consumers().size(), "consumer"));
    status
        .consumers()
        .forEach(consumer ->
            lines.add("  " + Printable.line(consumer.name()) + ": " + consumer.open() + " open"));
    status
        .stalledLogs()
        .forEach(log ->
            lines.add(
                "STALLED in "
                    + log
                    + (status.parkedSources() < settings.maxBehind()
                        ? ": deferred and parked"
                        : ": parked")
                    + " sources have reached --max-behind "
                    + settings.maxBehind()));
    if (status.failingSources() > 0) {
      lines.add(failing(status));
    }
    lines.add(
        Counts.of(status.parkedSources(), "parked source")
            + (status.parkedSources() == 0
                ? ""
                : " with " + Counts.of(status.parkedEvents(), "event")));
    if (!status.parked().isEmpty()) {
      TextTable table =
          new TextTable("LOG", "SOURCE", "VERSION", "POSITION", "EVENTS", "ATTEMPTS", "ERROR");
      status
          .parked()
          .forEach(one ->
              table.row(
                  one.log(),
                  one.source(),
                  "" + one.version(),
                  "" + one.position(),
                  "" + one.events(),
                  "" + one.attempts(),
                  one.error()));
      lines.add(table.toString());
    }
    long shown = parkedOffset + (long) status.parked().size();
    if (shown < status.parkedSources()) {
      lines.add("for more: --parked-offset " + shown);
    }
    return String.join("\n", lines);
  }

  private static String failing(GroupStatus status) {
    TextTable table = new TextTable("LOG", "SOURCE", "VERSION", "POSITION", "ATTEMPTS", "ERROR");
    for (GroupStatus.Failing one : status.failing()) {
      table.row(
          one.log(),
          one.source(),
          "" + one.version(),
          "" + one.position(),
          "" + one.attempts(),
          one.error());
    }
    int listed = status.failing().size();
    return Counts.of(status.failingSources(), "failing source")
        + " with attempts left"
        + (listed < status.failingSources() ? "; the first " + listed : "")
        + "\n"
        + table;
  }

  private static String age(Duration age) {
    long seconds = Math.max(0, age.toSeconds());
    return seconds < 120
        ? seconds + " s"
        : seconds < 7_200 ? seconds / 60 + " min" : seconds / 3_600 + " h";
  }

  /** Whether a failing source waits for a newer consumer. */
  public static boolean isDeferred(GroupStatus.Failing source) {
    return source.error().startsWith("deferred: ");
  }
}
