package io.varve.cli.cluster;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.Output;
import io.varve.cli.text.MemberText;
import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.ClusterDescription.Role;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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

  /** Returns the new leader's id, and meanwhile reports the refills that may delay it. */
  static String awaitTransfer(VarveClient client, Future<String> transfer, Output output)
      throws InterruptedException {
    for (long seconds = 1; ; seconds *= 2) {
      try {
        return transfer.get(seconds, TimeUnit.SECONDS);
      } catch (TimeoutException e) {
        // Asynchronous, so that a slow or failed description does not affect the result.
        var _ = client.describeAsync().thenAccept(cluster -> reportRefills(cluster, output));
      } catch (ExecutionException e) {
        throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
      }
    }
  }

  private static void reportRefills(ClusterDescription cluster, Output output) {
    for (Member member : cluster.members()) {
      MemberText.refill(member)
          .ifPresent(refill -> output.remark("waiting while " + member.id() + " " + refill));
    }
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
