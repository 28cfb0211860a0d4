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
 * Ports for servers whose address must be known before they start, or must outlast a restart. All
 * other servers bind port 0. Thread-safe.
 *
 * <p>A port is reserved by a socket that is bound to it, never listens, and stays open as long as
 * this process lives. The system gives such a port to nobody who asks for any port, a connection to
 * it is refused, and a server that sets {@code SO_REUSEADDR}, as servers do, can listen there.
 */
public final class Ports {
  private static final int ROW_ATTEMPTS = 100;
  private static final int HIGHEST = 65_535;

  private static final List<Socket> RESERVATIONS = new ArrayList<>();

  private Ports() {}

  /** Reserves a port on all addresses of this machine. */
  public static int reserve() {
    return reserveRow(1);
  }

  /** Reserves a port, and returns it as {@code 127.0.0.1:PORT}. */
  public static String reserveAddress() {
    return "127.0.0.1:" + reserve();
  }

  /** Reserves consecutive ports, and returns the first. */
  public static synchronized int reserveRow(int count) {
    try {
      for (int attempt = 0; attempt < ROW_ATTEMPTS; attempt++) {
        List<Socket> row = new ArrayList<>();
        if (bindRow(row, count)) {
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

  private static boolean bindRow(List<Socket> row, int count) throws IOException {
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
      // Only now: set before binding, it would let this socket share another reservation's port.
      socket.setReuseAddress(true);
    }
    return true;
  }

  /**
   * Waits until a server can listen at a port of the loopback address again, and returns that
   * address. A closed server's socket lives on for a moment if its selector has not run yet, or if
   * another thread is just starting a program, which inherits it.
   *
   * @param port 0 = any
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
