package io.varve.testing.processes;

import io.varve.proto.v1.Append;
import io.varve.testing.processes.NodeConnection.Sent;
import java.time.Duration;

/** Somewhere to send appends to: a node, or a log in memory that stands in for one. */
public interface AppendTarget {
  /** Sends one append once, without waiting. */
  Sent send(Append append, Duration limit);
}
