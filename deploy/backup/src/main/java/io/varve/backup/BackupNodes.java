package io.varve.backup;

import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.ClusterDescription.Role;
import java.util.Comparator;
import java.util.List;

/** Which node to copy the store of. */
public final class BackupNodes {
  private BackupNodes() {}

  /**
   * The members that can be asked, best first: the one that the last backup is of, since its files
   * are there already (no two nodes have the same); then followers, which have the least to do.
   *
   * @param last the id of the node that the last backup is of; empty = there is none
   */
  public static List<Member> order(ClusterDescription cluster, String last) {
    return cluster.members().stream()
        .filter(member -> member.reachable() && member.role() != Role.WAITING)
        .sorted(
            Comparator.comparing((Member member) -> !member.id().equals(last))
                .thenComparing(member -> member.role() != Role.FOLLOWER)
                .thenComparing(member -> member.role() == Role.LEADER))
        .toList();
  }
}
