package io.varve.cli.cluster;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.ExitCode;
import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.ClusterDescription.Role;
import io.varve.client.VarveClient;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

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
            ExitCode.UNAVAILABLE, "UNAVAILABLE", "no node leads; see that a majority runs", "");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      leader = client.describe().leaderId();
    }
    return leader.get();
  }

  /** Waits until a member votes; returns false on timeout. */
  static boolean votes(VarveClient client, String id, Duration timeout)
      throws InterruptedException {
    long deadline = System.nanoTime() + timeout.toNanos();
    while (!votes(client.describe(), id)) {
      if (System.nanoTime() - deadline > 0) {
        return false;
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
    return true;
  }

  private static boolean votes(ClusterDescription cluster, String id) {
    Optional<Member> member =
        cluster.members().stream().filter(one -> one.id().equals(id)).findFirst();
    return member
        .filter(one -> one.role() == Role.FOLLOWER || one.role() == Role.LEADER)
        .isPresent();
  }
}
