package io.varve.cli.doctor;

import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.internal.api.NodeReport;
import java.time.Duration;
import java.util.Optional;

/**
 * One node's responses to the survey.
 *
 * @param address the queried HOST:PORT
 * @param cluster the node's view of the cluster
 * @param report the node's own status
 * @param clockAhead clock offset from this machine; negative = behind; empty if not reported
 * @param clockError the offset's uncertainty: half the round trip
 * @param admin the admin port's responses; empty if unreachable
 */
record SurveyedNode(
    String address,
    ClusterDescription cluster,
    NodeReport report,
    Optional<Duration> clockAhead,
    Duration clockError,
    Optional<AdminResponses> admin) {

  String id() {
    return cluster.nodeId();
  }

  /** Whether the node considers itself the leader. */
  boolean leads() {
    return cluster.leaderId().equals(Optional.of(id()));
  }

  /** Another node, as this one sees it. */
  Optional<Member> member(String id) {
    return cluster.members().stream().filter(member -> member.id().equals(id)).findFirst();
  }
}
