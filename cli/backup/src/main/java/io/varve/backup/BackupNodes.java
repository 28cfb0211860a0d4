package io.varve.backup;

import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.ClusterDescription.Role;
import java.util.Comparator;
import java.util.List;

/** Chooses the node to back up. */
public final class BackupNodes {
  private BackupNodes() {}

  /**
   * Returns the available members in order of preference. The last backup's node comes first,
   * because the target already has its files (files differ between nodes). Followers come next,
   * because they are least loaded. Standbys always come last.
   *
   * @param last the last backup's node id; empty if there is none
   */
  public static List<Member> order(ClusterDescription cluster, String last) {
    return cluster.members().stream()
        .filter(member -> member.reachable() && member.role() != Role.WAITING)
        .sorted(
            Comparator.comparing((Member member) -> cluster.standbys().contains(member.id()))
                .thenComparing(member -> !member.id().equals(last))
                .thenComparing(member -> member.role() != Role.FOLLOWER)
                .thenComparing(member -> member.role() == Role.LEADER))
        .toList();
  }
}
