package io.varve.testing.processes;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Collections;
import java.util.Comparator;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * A loopback TCP proxy that injects faults in front of a server's port. For example, it can forward
 * requests, discard the replies and then reset the connections. It works on raw bytes, so clients
 * see what they would on a broken network.
 *
 * <p>Thread-safe.
 */
public final class CuttingProxy implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 * 1024;
  private static final long NO_CUT_ORDERED = Long.MAX_VALUE;

  private enum Mode {
    FORWARD,
    SWALLOW_REPLIES,
    STALL,
    REFUSE
  }

  private final ServerSocket listener;
  private final Set<Link> links = ConcurrentHashMap.newKeySet();
  private final AtomicLong connections = new AtomicLong();
  private final AtomicLong cutConnections = new AtomicLong();
  private final AtomicLong requestBytes = new AtomicLong();
  private final AtomicLong replyBytes = new AtomicLong();
  private final AtomicLong swallowedBytes = new AtomicLong();

  private final ReentrantLock lock = new ReentrantLock();
  private final Condition modeChanged = lock.newCondition();
  private long requestBytesUntilCut = NO_CUT_ORDERED; // guarded by lock
  private volatile int targetPort;
  private volatile Mode mode = Mode.FORWARD;
  private volatile boolean closed;

  /**
   * Starts listening.
   *
   * @param port the loopback port to listen on; 0 for any
   * @param targetPort the loopback port to forward to
   */
  public CuttingProxy(int port, int targetPort) {
    this.targetPort = targetPort;
    try {
      listener = new ServerSocket();
      listener.setReuseAddress(true);
      listener.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    daemon("proxy-accept-" + listener.getLocalPort(), this::accept);
  }

  public int port() {
    return listener.getLocalPort();
  }

  public String address() {
    return "127.0.0.1:" + port();
  }

  /** Connections that are open and not blackholed. */
  public long liveConnections() {
    return links.stream().filter(link -> !link.blackholed).count();
  }

  /** Connections accepted so far. */
  public long connections() {
    return connections.get();
  }

  /** Connections cut so far. */
  public long cutConnections() {
    return cutConnections.get();
  }

  /** Request bytes forwarded to the node so far. */
  public long requestBytes() {
    return requestBytes.get();
  }

  /** Reply bytes forwarded to clients so far. */
  public long replyBytes() {
    return replyBytes.get();
  }

  /** Reply bytes discarded so far. */
  public long swallowedBytes() {
    return swallowedBytes.get();
  }

  /** Starts discarding replies but forwards requests. Affected connections end with a reset. */
  public void swallowReplies() {
    enter(Mode.SWALLOW_REPLIES);
  }

  /** Like {@link #swallowReplies}, but new connections are not affected. */
  public void swallowRepliesOfOpenConnections() {
    links.forEach(link -> link.lostReplies = true);
  }

  /**
   * Makes the open connections drop all data and never close, as when a peer loses power, and
   * returns their number. New connections are not affected.
   */
  public long blackhole() {
    long live = liveConnections();
    links.forEach(link -> link.blackholed = true);
    return live;
  }

  /** Like {@link #blackhole}, but spares the connection whose client has sent the most. */
  public void blackholeAllButTheBusiest() {
    Link busiest = Collections.max(links, Comparator.comparingLong(link -> link.sentBytes.get()));
    links.stream().filter(link -> !link.equals(busiest)).forEach(link -> link.blackholed = true);
  }

  /** Resets every open connection, and forwards new ones to another loopback port. */
  public void redirectTo(int port) {
    targetPort = port;
    cut();
  }

  /** Stops forwarding in both directions, without closing connections. */
  public void stall() {
    enter(Mode.STALL);
  }

  /** Starts resetting new connections as soon as they are accepted. */
  public void refuse() {
    enter(Mode.REFUSE);
  }

  /** Resets every open connection. New connections follow the current mode. */
  public void cut() {
    links.forEach(Link::cut);
  }

  /** Forwards {@code bytes} more request bytes, and resets every connection at the next one. */
  public void cutAfterRequestBytes(long bytes) {
    orderCut(bytes);
  }

  /** Resumes forwarding, after resetting the connections that have lost replies. */
  public void forward() {
    links.stream().filter(link -> link.lostReplies).forEach(Link::cut);
    orderCut(NO_CUT_ORDERED);
    enter(Mode.FORWARD);
  }

  @Override
  public void close() {
    closed = true;
    closeQuietly(listener);
    links.forEach(Link::cut);
    enter(Mode.REFUSE);
  }

  private void orderCut(long bytes) {
    lock.lock();
    try {
      requestBytesUntilCut = bytes;
    } finally {
      lock.unlock();
    }
  }

  private void enter(Mode next) {
    lock.lock();
    try {
      mode = next;
      modeChanged.signalAll();
    } finally {
      lock.unlock();
    }
  }

  /** Blocks while the proxy is stalled, then returns the current mode. */
  private Mode gate(Link link) throws InterruptedException {
    if (mode == Mode.STALL) {
      lock.lock();
      try {
        while (mode == Mode.STALL && !link.client.isClosed()) {
          modeChanged.await();
        }
      } finally {
        lock.unlock();
      }
    }
    return mode;
  }

  /** Returns how many of {@code count} request bytes may pass before the scheduled reset. */
  private int grant(int count) {
    lock.lock();
    try {
      if (requestBytesUntilCut == NO_CUT_ORDERED) {
        return count;
      }
      int granted = (int) Math.min(count, requestBytesUntilCut);
      requestBytesUntilCut = granted < count ? NO_CUT_ORDERED : requestBytesUntilCut - granted;
      return granted;
    } finally {
      lock.unlock();
    }
  }

  private void accept() {
    while (!closed) {
      try {
        Socket client = listener.accept();
        connections.incrementAndGet();
        if (mode == Mode.REFUSE) {
          reset(client);
          continue;
        }
        open(client);
      } catch (IOException e) {
        // Either one connection failed, or the proxy was closed and the loop ends.
      }
    }
  }

  private void open(Socket client) throws IOException {
    Socket server = new Socket();
    try {
      server.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort), 1_000);
    } catch (IOException e) {
      closeQuietly(server);
      reset(client); // Behave like a dead node.
      return;
    }
    client.setTcpNoDelay(true);
    server.setTcpNoDelay(true);
    Link link = new Link(client, server);
    links.add(link);
    if (closed) {
      link.cut();
      return;
    }
    daemon("proxy-request-" + client.getPort(), link::pumpRequests);
    daemon("proxy-reply-" + client.getPort(), link::pumpReplies);
  }

  private static void daemon(String name, Runnable body) {
    Thread thread = new Thread(body, name);
    thread.setDaemon(true);
    thread.start();
  }

  private static void reset(Socket socket) {
    try {
      socket.setSoLinger(true, 0); // Send RST instead of FIN.
    } catch (IOException e) {
      // The socket is already closed.
    }
    closeQuietly(socket);
  }

  private static void closeQuietly(AutoCloseable closeable) {
    try {
      closeable.close();
    } catch (Exception e) {
      // Nothing depends on an orderly close here.
    }
  }

  /** A client connection and its upstream connection to the node. */
  private final class Link {
    private final Socket client;
    private final Socket server;
    private final AtomicLong sentBytes = new AtomicLong();
    private volatile boolean lostReplies;
    private volatile boolean blackholed;

    private Link(Socket client, Socket server) {
      this.client = client;
      this.server = server;
    }

    private void pumpRequests() {
      byte[] buffer = new byte[BUFFER_BYTES];
      try {
        InputStream in = client.getInputStream();
        OutputStream out = server.getOutputStream();
        int count;
        while ((count = in.read(buffer)) >= 0) {
          if (blackholed) {
            continue;
          }
          gate(this);
          int granted = grant(count);
          out.write(buffer, 0, granted);
          requestBytes.addAndGet(granted);
          sentBytes.addAndGet(granted);
          if (granted < count) {
            CuttingProxy.this.cut();
            return;
          }
        }
      } catch (IOException e) {
        // One side disconnected; the finally block closes the other.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        close();
      }
    }

    private void pumpReplies() {
      byte[] buffer = new byte[BUFFER_BYTES];
      try {
        InputStream in = server.getInputStream();
        OutputStream out = client.getOutputStream();
        int count;
        while ((count = in.read(buffer)) >= 0) {
          if (blackholed) {
            continue;
          }
          if (gate(this) == Mode.SWALLOW_REPLIES || lostReplies) {
            lostReplies = true;
            swallowedBytes.addAndGet(count);
          } else {
            out.write(buffer, 0, count);
            replyBytes.addAndGet(count);
          }
        }
      } catch (IOException e) {
        // One side disconnected; the finally block closes the other.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        close();
      }
    }

    private void cut() {
      if (links.remove(this)) {
        cutConnections.incrementAndGet();
        reset(client);
        reset(server);
        wakeStalled();
      }
    }

    private void close() {
      if (!blackholed && links.remove(this)) {
        closeQuietly(client);
        closeQuietly(server);
        wakeStalled();
      }
    }

    private void wakeStalled() {
      lock.lock();
      try {
        modeChanged.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }
}
