package io.varve.cli.doctor;

import io.varve.cli.groups.GroupText;
import io.varve.cli.text.Counts;
import io.varve.client.Group;
import io.varve.client.GroupStatus;
import io.varve.client.Groups;
import io.varve.client.PermissionDeniedException;
import io.varve.client.VarveClient;
import io.varve.client.VarveException;
import io.varve.proto.features.Capability;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds consumer groups that are stalled or have parked or deferred sources. Findings go into
 * support bundles, so they name no sources and no handler errors.
 */
final class GroupCheckup {
  private static final String CHECK = "groups";
  private static final String METRICS =
      "see the leader's varve_group_stalled_logs and varve_group_parked_sources";
  private static final int MAX_NAMED = 20;

  /** The leader counts a group's backlog for up to 2 s, so query only a few at a time. */
  private static final int THREADS = 4;

  private GroupCheckup() {}

  /** Checks as many groups as it can within {@code timeout}; none without a leader. */
  static List<Finding> of(Survey survey, Function<String, VarveClient> connect, Duration timeout)
      throws InterruptedException {
    Optional<SurveyedNode> node =
        survey
            .best()
            .filter(best -> best.cluster().leaderId().isPresent())
            .filter(best -> Capability.GROUPS.isIn(best.cluster().formatLevel()));
    if (node.isEmpty()) {
      return List.of();
    }
    try (VarveClient client = connect.apply(node.get().address())) {
      return of(client.groups().listAll(), group -> describe(client, group), timeout);
    } catch (VarveException e) {
      String todo =
          e instanceof PermissionDeniedException
              ? "use a token with the right 'groups' or 'consume', or " + METRICS
              : METRICS;
      return List.of(Finding.warning(CHECK, "", "not checked: " + e.getMessage(), todo));
    }
  }

  static List<Finding> of(
      List<Group> groups, Function<Group, GroupStatus> describe, Duration timeout)
      throws InterruptedException {
    // Prefix groups first: each serves many logs.
    List<Callable<Optional<Finding>>> checks =
        groups.stream()
            .sorted(Comparator.comparing(Group::isPrefix).reversed())
            .<Callable<Optional<Finding>>>map(group -> () -> judge(describe.apply(group)))
            .toList();
    List<Finding> found = new ArrayList<>();
    List<String> unchecked = new ArrayList<>();
    ExecutorService threads = Executors.newFixedThreadPool(THREADS);
    try {
      for (Future<Optional<Finding>> check :
          threads.invokeAll(checks, timeout.toNanos(), TimeUnit.NANOSECONDS)) {
        try {
          check.get().ifPresent(found::add);
        } catch (CancellationException e) {
          unchecked.add("--deadline has passed");
        } catch (ExecutionException e) {
          unchecked.add(String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
        }
      }
    } finally {
      threads.shutdownNow();
    }
    return summarize(found, unchecked, Counts.of(groups.size(), "group"));
  }

  private static GroupStatus describe(VarveClient client, Group group) {
    Groups groups =
        group.isPrefix()
            ? client.groups().ofPrefix(group.logs())
            : client.log(group.logs()).groups();
    return groups.describe(group.name());
  }

  private static Optional<Finding> judge(GroupStatus status) {
    if (status.parkedSources() == 0) {
      return judgeDeferred(status);
    }
    Group group = status.group();
    String seen =
        "%s of %s has %s"
            .formatted(
                group.name(),
                GroupText.logs(group),
                Counts.of(status.parkedSources(), "parked source"));
    String todo =
        "fix the errors that '%s' shows, then %s; docs/groups.md#when-an-event-fails"
            .formatted(
                GroupText.describeCommand(group),
                group.settings().retryParked().isZero() ? "resume or skip" : "wait for the retry");
    return finding(status, seen, todo);
  }

  private static Optional<Finding> finding(GroupStatus status, String seen, String todo) {
    return Optional.of(
        status.stalledLogs().isEmpty()
            ? Finding.warning(CHECK, "", seen, todo)
            : Finding.problem(
                CHECK,
                "",
                seen + " and is stalled in " + Counts.of(status.stalledLogs().size(), "log"),
                todo));
  }

  private static Optional<Finding> judgeDeferred(GroupStatus status) {
    if (status.stalledLogs().isEmpty()
        && status.failing().stream().noneMatch(GroupText::isDeferred)) {
      return Optional.empty();
    }
    Group group = status.group();
    return finding(
        status,
        "%s of %s has deferred events".formatted(group.name(), GroupText.logs(group)),
        "start a consumer that knows the types that '%s' shows; docs/groups.md#rolling-deployments"
            .formatted(GroupText.describeCommand(group)));
  }

  private static List<Finding> summarize(
      List<Finding> found, List<String> unchecked, String total) {
    List<Finding> findings =
        found.stream()
            .sorted(Comparator.comparing(Finding::severity).reversed())
            .limit(MAX_NAMED)
            .collect(Collectors.toCollection(ArrayList::new));
    if (found.size() > MAX_NAMED) {
      String seen =
          Counts.of(found.size() - MAX_NAMED, "more group") + " with parked or deferred sources";
      findings.add(Finding.warning(CHECK, "", seen, METRICS));
    }
    if (!unchecked.isEmpty()) {
      String seen = unchecked.size() + " of " + total + " not checked: " + unchecked.get(0);
      findings.add(Finding.warning(CHECK, "", seen, METRICS));
    }
    return findings.isEmpty()
        ? List.of(Finding.ok(CHECK, "", total + " visible to this token, no parked sources"))
        : findings;
  }
}
