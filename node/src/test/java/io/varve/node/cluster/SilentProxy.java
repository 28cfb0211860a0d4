package io.varve.node.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collections;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A loopback TCP proxy that can blackhole connections: they stay open but drop all data, as when a
 * peer loses power or moves to another host. Thread-safe.
 */
public final class SilentProxy implements AutoCloseable {

  private final ServerSocket listener;
  private final int targetPort;
  private volatile boolean down;
  private final Set<Line> lines = ConcurrentHashMap.newKeySet();

  /** Listens on a free port, and forwards to {@code targetPort}. */
  public SilentProxy(int targetPort) {
    this.targetPort = targetPort;
    try {
      listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    daemon(this::accept);
  }

  /** Returns the proxy's listen address. */
  public String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** Returns the number of connections that still forward data. */
  public int alive() {
    return (int) lines.stream().filter(line -> !line.dead && !line.client.isClosed()).count();
  }

  /** Blackholes all existing connections and returns their number. New ones are forwarded. */
  public int silence() {
    int silenced = alive();
    lines.forEach(line -> line.dead = true);
    return silenced;
  }

  /** Like {@link #silence}, but spares the connection whose client has sent the most. */
  public void silenceAllButTheBusiest() {
    Line busiest = Collections.max(lines, Comparator.comparingLong(line -> line.sent.get()));
    lines.stream().filter(line -> !line.equals(busiest)).forEach(line -> line.dead = true);
  }

  /** Drops responses on existing connections, but still forwards requests. */
  public void muteAnswers() {
    lines.forEach(line -> line.mute = true);
  }

  /** Closes all existing connections. New ones are forwarded. */
  public void cut() {
    lines.forEach(Line::close);
  }

  /** Closes all connections; while it is down, new ones too. */
  public void setDown(boolean down) {
    this.down = down;
    cut();
  }

  @Override
  public void close() {
    closeQuietly(listener);
    lines.forEach(Line::close);
  }

  private void accept() {
    while (!listener.isClosed()) {
      try {
        Socket client = listener.accept();
        if (down) {
          closeQuietly(client);
          continue;
        }
        try {
          Line line = new Line(client, new Socket(InetAddress.getLoopbackAddress(), targetPort));
          lines.add(line);
          daemon(() -> line.copy(line.client, line.server));
          daemon(() -> line.copy(line.server, line.client));
        } catch (IOException e) {
          // The target is not listening.
          closeQuietly(client);
        }
      } catch (IOException e) {
        // Closed.
      }
    }
  }

  private static void daemon(Runnable task) {
    Thread thread = new Thread(task, "silent-proxy");
    thread.setDaemon(true);
    thread.start();
  }

  private static void closeQuietly(AutoCloseable socket) {
    try {
      socket.close();
    } catch (Exception e) {
      // Best effort.
    }
  }

  private static final class Line {
    private final Socket client;
    private final Socket server;
    private final AtomicLong sent = new AtomicLong();
    private volatile boolean dead;
    private volatile boolean mute;

    Line(Socket client, Socket server) throws IOException {
      this.client = client;
      this.server = server;
      client.setTcpNoDelay(true);
      server.setTcpNoDelay(true);
    }

    void copy(Socket from, Socket to) {
      byte[] buffer = new byte[64 << 10];
      try {
        InputStream in = from.getInputStream();
        OutputStream out = to.getOutputStream();
        int count = in.read(buffer);
        while (count >= 0) {
          sent.addAndGet(from == client ? count : 0);
          // A blackholed connection drops data, and does not propagate a close.
          if (!dead && !(mute && from == server)) {
            out.write(buffer, 0, count);
          }
          count = in.read(buffer);
        }
      } catch (IOException e) {
        // One side failed; close the other below.
      }
      if (!dead) {
        close();
      }
    }

    void close() {
      closeQuietly(client);
      closeQuietly(server);
    }
  }
}
