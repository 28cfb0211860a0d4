package io.varve.cli.cluster;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.ExitCode;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.ClusterDescription.Role;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Waits for elections and membership changes. */
final class ClusterProgress {

  private static final long POLL_MILLIS = 250;

  /** Long enough for several elections in a busy cluster. */
  private static final Duration ELECTION = Duration.ofSeconds(5);

  private ClusterProgress() {}

  /** Returns the leader's id, waiting for an election if necessary. */
  static String leader(VarveClient client) throws InterruptedException {
    long deadline = System.nanoTime() + ELECTION.toNanos();
    Optional<String> leader = client.describe().leaderId();
    while (leader.isEmpty()) {
      if (System.nanoTime() - deadline > 0) {
        throw new CommandException(
            ExitCode.UNAVAILABLE,
            "UNAVAILABLE",
            "there is no leader; check that a majority of the members is running",
            "");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      leader = client.describe().leaderId();
    }
    return leader.get();
  }

  /** Waits until a member votes; returns false on timeout. */
  static boolean votes(VarveClient client, String id, Duration timeout)
      throws InterruptedException {
    return await(
        client,
        id,
        member -> member.role() == Role.FOLLOWER || member.role() == Role.LEADER,
        timeout);
  }

  /** Waits until a member has applied all that any member has now; returns false on timeout. */
  static boolean catchesUp(VarveClient client, String id, Duration timeout)
      throws InterruptedException {
    long index =
        client.describe().members().stream().mapToLong(Member::appliedIndex).max().orElseThrow();
    return await(
        client,
        id,
        member -> member.role() == Role.LISTENER && member.appliedIndex() >= index,
        timeout);
  }

  private static boolean await(
      VarveClient client, String id, Predicate<Member> condition, Duration timeout)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (client.describe().members().stream()
        .noneMatch(member -> member.id().equals(id) && condition.test(member))) {
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    return true;
  }
}
