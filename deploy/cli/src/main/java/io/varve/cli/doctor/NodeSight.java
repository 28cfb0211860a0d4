package io.varve.cli.doctor;

import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.NodeReport;
import java.time.Duration;
import java.util.Optional;

/**
 * One node that answered.
 *
 * @param address where it was asked, HOST:PORT
 * @param cluster the cluster as it sees it
 * @param report how it is itself
 * @param clockAhead how far its clock is ahead of this machine's; negative = behind; empty from
 *     nodes that do not tell
 * @param clockError how wrong that may be, as nobody knows when within the call it was read
 * @param admin what its admin port said; empty = it is not reached from here
 */
record NodeSight(
    String address,
    ClusterDescription cluster,
    NodeReport report,
    Optional<Duration> clockAhead,
    Duration clockError,
    Optional<AdminAnswers> admin) {

  String id() {
    return cluster.nodeId();
  }

  /** Whether it leads, as it says itself. */
  boolean leads() {
    return cluster.leaderId().equals(Optional.of(id()));
  }

  /** Another node, as this one sees it. */
  Optional<Member> member(String id) {
    return cluster.members().stream().filter(member -> member.id().equals(id)).findFirst();
  }
}
