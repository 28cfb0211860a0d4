package io.varve.client;

import java.util.Objects;

/**
 * The chain hash of one node's own log at a position: equal on every node, and different if
 * anything before it is.
 *
 * @param position the position
 * @param hash 32 bytes
 * @param nodeId the node that answered
 * @param unbrokenFrom from which position on the hash proves every event; 1 unless some have
 *     expired, or ones from before format level 4 were erased
 * @param expired how many events of that log have expired by now
 * @param erased how many were erased by now
 */
public record ChainHash(
    long position, Bytes hash, String nodeId, long unbrokenFrom, long expired, long erased) {
  public ChainHash {
    Objects.requireNonNull(hash, "hash");
    Objects.requireNonNull(nodeId, "nodeId");
  }

  /** Of a log that has let go of nothing. */
  public ChainHash(long position, Bytes hash, String nodeId) {
    this(position, hash, nodeId, 1, 0, 0);
  }
}
