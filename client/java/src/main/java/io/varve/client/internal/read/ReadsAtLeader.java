package io.varve.client.internal.read;

import io.varve.client.EventStream;
import io.varve.client.ReadOptions;

/** A client that can send a local read to the leader, where it is least likely to be stale. */
public interface ReadsAtLeader {
  /** Reads a source. Any node serves the read if the leader is unknown or fails. */
  EventStream readAtLeader(ReadOptions options);
}
