package io.varve.client.internal.transport;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.Random;

/**
 * The client's threads, connections, clock and randomness. {@link Transport} is the production
 * implementation; tests use one with virtual time. Thread-safe.
 */
public interface Network {

  /** The thread dedicated to append streams. */
  TaskThread appendThread();

  /** A thread for everything else. */
  TaskThread networkThread();

  /** The thread of a node's {@link #networkChannel}, on which its calls need no thread handoff. */
  default TaskThread networkThread(Address address) {
    return networkThread();
  }

  /** Opens a connection for append streams; its callbacks run on the append thread. */
  ManagedChannel appendChannel(Address address);

  /** A new connection for anything else. */
  ManagedChannel networkChannel(Address address);

  /** The timeout for connecting and for leader queries. */
  Duration connectTimeout();

  /** The clock for deadlines. */
  Deadline.Ticker clock();

  /** A random generator for use by the calling thread only. */
  Random random();
}
