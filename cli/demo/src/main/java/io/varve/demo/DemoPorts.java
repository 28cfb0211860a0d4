package io.varve.demo;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.OptionalInt;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The demo's consecutive loopback ports: three client, three peer and three admin ports, then the
 * gateway's. Nodes are indexed 0 to 2.
 *
 * @param base the first port, 1 to 65,526
 */
public record DemoPorts(int base) {

  /** Three nodes: the smallest cluster that survives the loss of one. */
  public static final int NODES = 3;

  public static final int DEFAULT_BASE = 4700;

  static final int COUNT = 3 * NODES + 1;

  private static final int MAX_BASE = 65_536 - COUNT;
  private static final String LOOPBACK = "127.0.0.1";

  /** Free ports are searched for below the ephemeral range. */
  private static final int FREE_FROM = 20_000;

  private static final int FREE_TO = 30_000;
  private static final int FREE_ATTEMPTS = 200;

  /** Next offset from {@link #FREE_FROM}; starts at random to avoid other processes. */
  private static final AtomicInteger NEXT =
      new AtomicInteger(ThreadLocalRandom.current().nextInt(FREE_TO - FREE_FROM));

  public DemoPorts {
    if (base < 1 || base > MAX_BASE) {
      throw new IllegalArgumentException("the first port must be 1 to " + MAX_BASE + ": " + base);
    }
  }

  public static DemoPorts defaults() {
    return new DemoPorts(DEFAULT_BASE);
  }

  /**
   * Finds a block of free ports. A process reuses a port only after about 10,000 others, so a
   * stopped cluster can restart on its ports. Thread-safe.
   *
   * @throws IllegalStateException if no block is free
   */
  public static DemoPorts free() {
    for (int attempt = 0; attempt < FREE_ATTEMPTS; attempt++) {
      DemoPorts ports =
          new DemoPorts(FREE_FROM + Math.floorMod(NEXT.getAndAdd(COUNT), FREE_TO - FREE_FROM));
      if (ports.firstInUse().isEmpty()) {
        return ports;
      }
    }
    throw new IllegalStateException("cannot find " + COUNT + " consecutive free ports");
  }

  public OptionalInt firstInUse() {
    return IntStream.range(base, base + COUNT).filter(port -> inUse(LOOPBACK, port)).findFirst();
  }

  public String clientAddress(int node) {
    return LOOPBACK + ":" + (base + node);
  }

  public String peerAddress(int node) {
    return LOOPBACK + ":" + (base + NODES + node);
  }

  public String adminAddress(int node) {
    return LOOPBACK + ":" + (base + 2 * NODES + node);
  }

  /** Where browsers and devices reach the gateway. */
  public String httpAddress() {
    return LOOPBACK + ":" + httpPort();
  }

  public int httpPort() {
    return base + 3 * NODES;
  }

  /** Where clients reach the nodes, separated by commas. */
  public String clientAddresses() {
    return joined(this::clientAddress);
  }

  /** The nodes' admin ports, separated by commas. */
  public String adminAddresses() {
    return joined(this::adminAddress);
  }

  /** Returns the line that announces readiness and the addresses. */
  public String readyLine() {
    return "ready grpc="
        + clientAddresses()
        + " admin="
        + adminAddresses()
        + " http="
        + httpAddress();
  }

  private static String joined(IntFunction<String> address) {
    return IntStream.range(0, NODES).mapToObj(address).collect(Collectors.joining(","));
  }

  static boolean inUse(String host, int port) {
    // Bind without listening: a child process started meanwhile would inherit the socket and hold
    // the port.
    try (Socket socket = new Socket()) {
      // Ignore connections of an earlier run in TIME_WAIT.
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(host, port));
      return false;
    } catch (IOException e) {
      return true;
    }
  }
}
