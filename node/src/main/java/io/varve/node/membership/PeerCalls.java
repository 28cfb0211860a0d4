package io.varve.node.membership;

import io.varve.node.membership.Peers.PeerException;
import io.varve.proto.peer.v1.FoundRequest;
import io.varve.proto.peer.v1.JoinRequest;
import io.varve.proto.peer.v1.JoinResponse;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.PromoteRequest;
import java.time.Duration;
import java.util.Map;

/** The peer RPCs used to form a cluster. Each blocks at most until its deadline. */
public interface PeerCalls {

  /** Probes all other members in parallel; returns the responses received, by id. */
  Map<String, ProbeResponse> probe(Duration deadline);

  /** Asks a node to take part in founding a cluster. */
  void found(String id, FoundRequest request, Duration deadline) throws PeerException;

  /** Asks the leader to drop this node from the Raft group, or to add it as a listener. */
  JoinResponse join(String id, JoinRequest request, Duration deadline) throws PeerException;

  /** Asks the leader to let this node vote. */
  void promote(String id, PromoteRequest request, Duration deadline) throws PeerException;
}
