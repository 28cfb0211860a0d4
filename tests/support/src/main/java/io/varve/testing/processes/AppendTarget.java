package io.varve.testing.processes;

import io.varve.proto.v1.Append;
import io.varve.testing.processes.NodeConnection.Sent;
import java.time.Duration;

/** A destination for appends: a node, or an in-memory fake. */
public interface AppendTarget {
  /** Sends one append once, without waiting. */
  Sent send(Append append, Duration limit);
}
