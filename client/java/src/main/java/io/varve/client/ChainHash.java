package io.varve.client;

import java.util.Objects;

/**
 * The chain hash of one node's replica at a position. It is equal on all nodes unless their
 * histories differ.
 *
 * @param position the position
 * @param hash 32 bytes
 * @param nodeId the responding node
 * @param unbrokenFrom the position from which the hash verifies every event; 1 unless events have
 *     expired, or events from before format level 4 were erased
 * @param expired the number of expired events in the log
 * @param erased the number of erased events in the log
 */
public record ChainHash(
    long position, Bytes hash, String nodeId, long unbrokenFrom, long expired, long erased) {
  public ChainHash {
    Objects.requireNonNull(hash, "hash");
    Objects.requireNonNull(nodeId, "nodeId");
  }
}
