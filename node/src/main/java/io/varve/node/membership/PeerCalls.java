package io.varve.node.membership;

import io.varve.node.membership.Peers.PeerException;
import io.varve.proto.peer.v1.FoundRequest;
import io.varve.proto.peer.v1.JoinRequest;
import io.varve.proto.peer.v1.JoinResponse;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.PromoteRequest;
import java.time.Duration;
import java.util.Map;

/**
 * What nodes ask of each other while they form a cluster. Each call blocks for its deadline at
 * most.
 */
public interface PeerCalls {

  /** Asks all other members at once how they are; the answers of those that answer, by id. */
  Map<String, ProbeResponse> probe(Duration deadline);

  /** Tells a node that it belongs to a founding. */
  void found(String id, FoundRequest request, Duration deadline) throws PeerException;

  /** Asks the leader to forget this node, or to take it in as a listener. */
  JoinResponse join(String id, JoinRequest request, Duration deadline) throws PeerException;

  /** Asks the leader to let this node vote. */
  void promote(String id, PromoteRequest request, Duration deadline) throws PeerException;
}
