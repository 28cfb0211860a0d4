package io.varve.testkit;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates loopback ports for test servers. The ports are below the ephemeral range, in blocks
 * that this process reserves for its lifetime against concurrent test runs, so a restarted server
 * finds its port still free. Thread-safe.
 */
public final class FreePorts {

  private static final int LOWEST = 12_000;
  private static final int BLOCK = 100;
  private static final int BLOCKS = 80;

  /** The maximum number of blocks per process; a long test run reuses its earliest ports. */
  private static final int MAX_BLOCKS = 10;

  /** Each socket reserves a block by listening on its first port. */
  private static final Deque<ServerSocket> GUARDS = new ArrayDeque<>();

  private static int next;
  private static int end;

  private FreePorts() {}

  /**
   * Returns a free port from 12,001 to 19,999. A port is reused only after about 1,000 others.
   *
   * @throws IllegalStateException if no port is free
   */
  public static synchronized int next() {
    for (int attempt = 0; attempt < MAX_BLOCKS * BLOCK; attempt++) {
      if (next == end) {
        ServerSocket guard = GUARDS.size() < MAX_BLOCKS ? claim() : GUARDS.removeFirst();
        GUARDS.addLast(guard);
        next = guard.getLocalPort() + 1;
        end = guard.getLocalPort() + BLOCK;
      }
      int port = next++;
      if (isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException("found no free port");
  }

  private static ServerSocket claim() {
    int first = ThreadLocalRandom.current().nextInt(BLOCKS);
    for (int i = 0; i < BLOCKS; i++) {
      try {
        return listen(LOWEST + (first + i) % BLOCKS * BLOCK);
      } catch (IOException taken) {
        // Try the next block.
      }
    }
    throw new IllegalStateException("all " + BLOCKS + " blocks of ports are taken");
  }

  /**
   * Binds without listening: a child process that another thread spawns briefly inherits the
   * socket, and a listening one would block the server's bind.
   */
  static boolean isFree(int port) {
    try (Socket probe = new Socket()) {
      probe.setReuseAddress(true);
      probe.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException taken) {
      return false;
    }
  }

  private static ServerSocket listen(int port) throws IOException {
    return new ServerSocket(port, 1, InetAddress.getLoopbackAddress());
  }
}
