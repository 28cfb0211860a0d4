package io.varve.node.raft;

import io.varve.proto.peer.v1.ProbeResponse;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The disk space that each peer last reported for a snapshot. A follower keeps its store until a
 * transfer is complete, so it needs space for both. Thread-safe.
 */
public final class SnapshotSpace {
  private final Map<String, Long> bytesByPeer = new ConcurrentHashMap<>();
  private volatile Set<String> responding = Set.of();

  /** Takes a round of probe responses. A peer that is silent keeps its last value. */
  public void learn(Map<String, ProbeResponse> answers) {
    answers.forEach((id, answer) -> bytesByPeer.put(id, answer.getSnapshotSpaceBytes()));
    responding = Set.copyOf(answers.keySet());
  }

  /** Whether a peer responded in the last round. Otherwise its value may be hours old. */
  boolean isCurrent(String id) {
    return responding.contains(id);
  }

  /** The space that a peer lacks for a snapshot; 0 if it has enough, or has never reported. */
  long lackingBytes(String id, long snapshotBytes) {
    return Math.max(0, snapshotBytes - bytesByPeer.getOrDefault(id, Long.MAX_VALUE));
  }
}
