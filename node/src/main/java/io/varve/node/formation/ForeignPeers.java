package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.membership.Members;
import io.varve.node.membership.PeerCalls;
import io.varve.proto.peer.v1.ProbeResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Detects peers of another cluster, a sign that this node has the wrong addresses or disk. */
final class ForeignPeers {

  private static final Logger LOG = LoggerFactory.getLogger(ForeignPeers.class);
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);

  private final PeerCalls peers;
  private final Members members;

  ForeignPeers(PeerCalls peers, Members members) {
    this.peers = peers;
    this.members = members;
  }

  /**
   * Probes the peers for up to a second, and returns their responses.
   *
   * @throws IllegalStateException if a majority of the members belongs to one other cluster
   */
  Collection<ProbeResponse> refuse(NodeIdentity own) {
    Map<ByteString, Integer> others = new HashMap<>();
    Map<String, ProbeResponse> answers = peers.probe(PROBE_DEADLINE);
    answers.forEach((id, answer) -> {
      ByteString cluster = answer.getClusterId();
      if (!cluster.isEmpty() && !cluster.equals(own.clusterIdBytes())) {
        LOG.error(
            "{} belongs to cluster {}, this node to {}",
            id,
            NodeIdentity.uuid(cluster),
            own.clusterId());
        others.merge(cluster, 1, Integer::sum);
      }
    });
    others.forEach((cluster, count) -> {
      if (count > members.voters() / 2) {
        throw new IllegalStateException(
            "this node belongs to cluster "
                + own.clusterId()
                + ", but most of its peers to "
                + NodeIdentity.uuid(cluster));
      }
    });
    return answers.values();
  }
}
