package io.varve.client.internal.transport;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import java.time.Duration;
import java.util.Random;

/**
 * What the client's parts need of the outside: threads, connections, time and chance. {@link
 * Transport} is the real one; tests run the parts in virtual time. Thread-safe.
 */
public interface Network {

  /** The thread that carries the append stream and nothing else. */
  TaskThread appendThread();

  /** A thread for everything else. */
  TaskThread networkThread();

  /** A new connection for an append stream; what comes over it is heard on the append thread. */
  ManagedChannel appendChannel(Address address);

  /** A new connection for anything else. */
  ManagedChannel networkChannel(Address address);

  /** How long a node may take to accept a connection, or to say who leads. */
  Duration connectTimeout();

  /** What deadlines are measured by. */
  Deadline.Ticker clock();

  /** Chance; for the calling thread only. */
  Random random();
}
