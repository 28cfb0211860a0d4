package io.varve.client.internal.read;

import io.varve.proto.v1.RemovalCounts;
import java.util.Optional;

/** A read that passes on the log's counts of erased and expired events. */
public interface ReportsRemovals {
  /** Empty before the first response, and if the node has omitted them. */
  Optional<RemovalCounts> removals();
}
