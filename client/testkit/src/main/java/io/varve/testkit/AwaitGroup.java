package io.varve.testkit;

import io.varve.client.Group;
import io.varve.client.GroupNotFoundException;
import io.varve.client.GroupStatus;
import io.varve.client.Groups;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Lets a test wait until a consumer group has handled what was appended. */
public final class AwaitGroup {
  private static final Duration LIMIT = Duration.ofSeconds(60);
  private static final long POLL_MILLIS = 10;

  private AwaitGroup() {}

  /**
   * Waits until the group has acknowledged all events, including those that its handlers append
   * meanwhile. For a multi-tenant group, it waits for the client's log only.
   *
   * @throws AssertionError as soon as a source is parked, with its error, or after 60 s
   */
  public static void done(VarveClient client, String group) {
    done(() -> groupsWith(client, group), group);
  }

  /** Like {@link #done(VarveClient, String)}; with {@link Groups#ofPrefix}, for all tenants. */
  public static void done(Groups groups, String group) {
    done(() -> groups, group);
  }

  private static void done(Supplier<Groups> groups, String group) {
    GroupStatus status = await(groups, group, now -> now.parkedSources() > 0 || isIdle(now), LIMIT);
    if (status.parkedSources() > 0) {
      throw new AssertionError("the group " + group + " has parked " + status.parked());
    }
  }

  /**
   * Waits until all events are acknowledged or parked. The group need not exist yet.
   *
   * @return the group's final status
   * @throws AssertionError on timeout, with the last status
   */
  public static GroupStatus idle(Groups groups, String group, Duration limit) {
    return await(() -> groups, group, AwaitGroup::isIdle, limit);
  }

  /** Prefers the log's own group to a multi-tenant one of the same name. */
  private static Groups groupsWith(VarveClient client, String name) {
    Groups own = client.groups();
    return own.list().stream()
        .filter(group -> group.name().equals(name))
        .min(Comparator.comparing(Group::isPrefix))
        .filter(Group::isPrefix)
        .map(group -> own.ofPrefix(group.logs()).inLog(client.logName()))
        .orElse(own);
  }

  private static boolean isIdle(GroupStatus status) {
    return status.waiting() == 0 && !status.atLeast();
  }

  private static GroupStatus await(
      Supplier<Groups> groups, String group, Predicate<GroupStatus> wanted, Duration limit) {
    long began = System.nanoTime();
    while (true) {
      String seen;
      try {
        GroupStatus status = groups.get().describe(group);
        if (wanted.test(status)) {
          return status;
        }
        seen = status.waiting() + " events waiting, " + status.consumers().size() + " consumers";
      } catch (GroupNotFoundException e) {
        seen = "it does not exist";
      }
      if (System.nanoTime() - began > limit.toNanos()) {
        throw new AssertionError(
            "timed out after " + limit + " waiting for the group " + group + ": " + seen);
      }
      try {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new AssertionError("interrupted while waiting for the group " + group, e);
      }
    }
  }
}
