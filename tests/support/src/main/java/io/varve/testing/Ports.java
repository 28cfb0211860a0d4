package io.varve.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;

/**
 * Reserves ports for servers whose address must be known before they start, or must survive a
 * restart. All other servers bind port 0. Thread-safe.
 *
 * <p>A reservation is a bound socket that never listens and stays open until this process exits.
 * The kernel does not assign its port as an ephemeral port and refuses connections to it, but a
 * server that sets {@code SO_REUSEADDR}, as is usual, can listen on it.
 */
public final class Ports {
  private static final int RANGE_ATTEMPTS = 100;
  private static final int HIGHEST = 65_535;

  private static final List<Socket> RESERVATIONS = new ArrayList<>();

  private Ports() {}

  /** Reserves a port on all addresses of this machine. */
  public static int reserve() {
    return reserveRange(1);
  }

  /** Reserves a port, and returns it as {@code 127.0.0.1:PORT}. */
  public static String reserveAddress() {
    return "127.0.0.1:" + reserve();
  }

  /** Reserves consecutive ports, and returns the first. */
  public static synchronized int reserveRange(int count) {
    try {
      for (int attempt = 0; attempt < RANGE_ATTEMPTS; attempt++) {
        List<Socket> row = new ArrayList<>();
        if (bindRange(row, count)) {
          RESERVATIONS.addAll(row);
          return row.get(0).getLocalPort();
        }
        for (Socket socket : row) {
          socket.close();
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    throw new IllegalStateException("found no " + count + " free ports in a row");
  }

  private static boolean bindRange(List<Socket> row, int count) throws IOException {
    for (int i = 0; i < count; i++) {
      int port = i == 0 ? 0 : row.get(0).getLocalPort() + i;
      if (port > HIGHEST) {
        return false;
      }
      Socket socket = new Socket();
      row.add(socket);
      try {
        socket.bind(new InetSocketAddress(port));
      } catch (BindException taken) {
        return false;
      }
      // Set after binding; otherwise this socket could share another reservation's port.
      socket.setReuseAddress(true);
    }
    return true;
  }

  /**
   * Waits until a loopback port can be bound again, and returns its address. A closed server's
   * socket lingers if its selector has not run yet, or if a child process that another thread is
   * starting has inherited it.
   *
   * @param port 0 for any port
   */
  public static InetSocketAddress awaitFree(int port) {
    InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    Eventually.holds("nobody to listen at " + address, () -> isFree(address));
    return address;
  }

  private static boolean isFree(InetSocketAddress address) throws IOException {
    try (Socket probe = new Socket()) {
      probe.setReuseAddress(true);
      probe.bind(address);
      return true;
    } catch (BindException taken) {
      return false;
    }
  }
}
