package io.varve.node.simulation;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * gRPC over a simulated network. Messages on a connection arrive in order, but may be delayed or
 * lost. A partitioned machine is silent, and its connections eventually time out.
 */
public final class SimulatedNetwork {

  private static final long LATENCY_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
  private static final long CONNECT_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);
  private static final long KEEP_ALIVE_NANOS = TimeUnit.SECONDS.toNanos(15);

  /** A machine's RPC handler. */
  public interface Server {
    /** Handles a new call. */
    Inbound begin(String method, Metadata headers, Outbound answers);
  }

  /** The client-to-server side of a call. */
  public interface Inbound {
    /** A request. */
    void message(byte[] request);

    /** The client has sent its last request. */
    void halfClosed();

    /** The client has cancelled or disconnected. */
    void cancelled();
  }

  /** The server-to-client side of a call. */
  public interface Outbound {
    /** The headers, at most once and before any message. */
    void headers(Metadata headers);

    /** A response. */
    void message(byte[] response);

    /** The end of the call. */
    void close(Status status, Metadata trailers);
  }

  private final VirtualTime time;
  private final Map<String, Server> servers = new HashMap<>();
  private final Set<String> cuts = new HashSet<>();
  private final List<Connection> connections = new ArrayList<>();

  /** A network without machines. */
  public SimulatedNetwork(VirtualTime time) {
    this.time = time;
  }

  /** Registers a server at an address. */
  public void listen(String address, Server server) {
    servers.put(address, server);
  }

  /** Removes a server and resets its connections. */
  public void kill(String address) {
    servers.remove(address);
    for (Connection connection : List.copyOf(connections)) {
      if (connection.from.equals(address) || connection.to.equals(address)) {
        connection.reset(Status.UNAVAILABLE.withDescription("connection reset"));
      }
    }
  }

  /** Partitions two machines in both directions. */
  public void cut(String one, String other) {
    cuts.add(way(one, other));
    cuts.add(way(other, one));
    for (Connection connection : List.copyOf(connections)) {
      if (connection.isCut()) {
        connection.partitionCount++;
        int cut = connection.partitionCount;
        time.in(
            KEEP_ALIVE_NANOS,
            () -> {
              if (connection.isCut() && connection.partitionCount == cut) {
                connection.reset(Status.UNAVAILABLE.withDescription("keepalive failed"));
              }
            });
      }
    }
  }

  /** Heals all partitions and delivers held messages, as TCP retransmission would. */
  public void heal() {
    cuts.clear();
    for (Connection connection : List.copyOf(connections)) {
      connection.toServer.deliverHeld();
      connection.toClient.deliverHeld();
    }
  }

  /** Resets a random connection. */
  public void resetOne() {
    if (!connections.isEmpty()) {
      connections
          .get(time.random().nextInt(connections.size()))
          .reset(Status.UNAVAILABLE.withDescription("connection reset by peer"));
    }
  }

  /** Whether one machine can reach the other. */
  public boolean reaches(String one, String other) {
    return !cuts.contains(way(one, other));
  }

  private static String way(String from, String to) {
    return from + ">" + to;
  }

  private long latency() {
    // Usually low, with occasional spikes.
    long bound = time.random().nextInt(50) == 0 ? 20 * LATENCY_NANOS : LATENCY_NANOS;
    return 20_000 + (long) (time.random().nextDouble() * bound);
  }

  /** A channel from one machine to another; it connects when it is first used. */
  public ManagedChannel channel(String from, String to) {
    return new Channel(from, to);
  }

  /** One direction of a connection. */
  private final class Pipe {
    private final String from;
    private final String to;
    private final Deque<Runnable> held = new ArrayDeque<>();
    private long lastNanos = time.nanoTime();
    private boolean broken;

    Pipe(String from, String to) {
      this.from = from;
      this.to = to;
    }

    void send(Runnable delivery) {
      long at = time.nanoTime() + latency();
      if (at - lastNanos <= 0) {
        at = lastNanos + 1;
      }
      lastNanos = at;
      time.in(
          at - time.nanoTime(),
          () -> {
            held.add(delivery);
            deliverHeld();
          });
    }

    void deliverHeld() {
      while (!broken && reaches(from, to) && !held.isEmpty()) {
        held.remove().run();
      }
    }
  }

  private final class Connection {
    private final String from;
    private final String to;
    private final Pipe toServer;
    private final Pipe toClient;
    private final Set<Call<?, ?>> calls = new LinkedHashSet<>();
    private int partitionCount;

    Connection(String from, String to) {
      this.from = from;
      this.to = to;
      this.toServer = new Pipe(from, to);
      this.toClient = new Pipe(to, from);
      connections.add(this);
    }

    boolean isCut() {
      return !reaches(from, to);
    }

    boolean broken() {
      return toServer.broken;
    }

    void reset(Status status) {
      if (broken()) {
        return;
      }
      toServer.broken = true;
      toClient.broken = true;
      connections.remove(this);
      for (Call<?, ?> call : List.copyOf(calls)) {
        call.connectionLost(status);
      }
    }
  }

  private final class Channel extends ManagedChannel {
    private final String from;
    private final String to;
    private final List<Call<?, ?>> waiting = new ArrayList<>();
    private @Nullable Connection connection;
    private boolean connecting;
    private boolean shutdown;

    Channel(String from, String to) {
      this.from = from;
      this.to = to;
    }

    void begin(Call<?, ?> call) {
      Connection current = connection;
      if (shutdown) {
        call.end(Status.UNAVAILABLE.withDescription("Channel shutdown invoked"), new Metadata());
      } else if (current != null && !current.broken()) {
        call.connected(current);
      } else {
        waiting.add(call);
        if (!connecting) {
          connecting = true;
          time.in(latency(), () -> connect(time.nanoTime() + CONNECT_TIMEOUT_NANOS));
        }
      }
    }

    private void connect(long deadline) {
      if (!reaches(from, to) && !shutdown && deadline - time.nanoTime() > 0) {
        time.in(CONNECT_TIMEOUT_NANOS / 4, () -> connect(deadline));
        return;
      }
      connecting = false;
      List<Call<?, ?>> calls = List.copyOf(waiting);
      waiting.clear();
      if (shutdown || !reaches(from, to) || !servers.containsKey(to)) {
        Status refused = Status.UNAVAILABLE.withDescription("io exception: " + to + " not reached");
        calls.forEach(call -> call.end(refused, new Metadata()));
        return;
      }
      Connection connected = new Connection(from, to);
      connection = connected;
      calls.forEach(call -> call.connected(connected));
    }

    @Override
    public <Q, R> ClientCall<Q, R> newCall(MethodDescriptor<Q, R> method, CallOptions options) {
      return new Call<>(this, method, options);
    }

    @Override
    public ManagedChannel shutdown() {
      shutdown = true;
      return this;
    }

    @Override
    public ManagedChannel shutdownNow() {
      shutdown = true;
      Connection current = connection;
      if (current != null) {
        current.reset(Status.UNAVAILABLE.withDescription("Channel shutdownNow invoked"));
      }
      return this;
    }

    @Override
    public void enterIdle() {
      connection = null;
    }

    @Override
    public ConnectivityState getState(boolean connect) {
      return connection == null ? ConnectivityState.IDLE : ConnectivityState.READY;
    }

    @Override
    public boolean isShutdown() {
      return shutdown;
    }

    @Override
    public boolean isTerminated() {
      return shutdown;
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) {
      return shutdown;
    }

    @Override
    public String authority() {
      return to;
    }
  }

  private final class Call<Q, R> extends ClientCall<Q, R> implements Outbound {
    private final Channel channel;
    private final MethodDescriptor<Q, R> method;
    private final CallOptions options;
    private final List<Runnable> beforeConnected = new ArrayList<>();
    private Metadata headers = new Metadata();
    private @Nullable Listener<R> listener;
    private @Nullable Connection connection;
    private @Nullable Inbound inbound;
    private boolean ended;

    Call(Channel channel, MethodDescriptor<Q, R> method, CallOptions options) {
      this.channel = channel;
      this.method = method;
      this.options = options;
    }

    @Override
    public void start(Listener<R> responses, Metadata sent) {
      listener = responses;
      headers = sent;
      Deadline deadline = options.getDeadline();
      if (deadline != null) {
        time.in(
            deadline.timeRemaining(TimeUnit.NANOSECONDS),
            () -> {
              sendToServer(Inbound::cancelled);
              end(Status.DEADLINE_EXCEEDED, new Metadata());
            });
      }
      channel.begin(this);
    }

    void connected(Connection to) {
      if (ended) {
        return;
      }
      connection = to;
      to.calls.add(this);
      for (ClientStreamTracer.Factory factory : options.getStreamTracerFactories()) {
        factory
            .newClientStreamTracer(ClientStreamTracer.StreamInfo.newBuilder().build(), headers)
            .streamCreated(Attributes.EMPTY, headers);
      }
      to.toServer.send(() -> {
        Server server = servers.get(to.to);
        if (server != null) {
          inbound = server.begin(method.getFullMethodName(), headers, this);
        }
      });
      beforeConnected.forEach(Runnable::run);
      beforeConnected.clear();
      time.in(
          0,
          () -> {
            if (!ended && listener != null) {
              listener.onReady();
            }
          });
    }

    private void sendToServer(java.util.function.Consumer<Inbound> what) {
      Connection to = connection;
      if (to == null) {
        beforeConnected.add(() -> sendToServer(what));
        return;
      }
      to.toServer.send(() -> {
        if (inbound != null) {
          what.accept(inbound);
        }
      });
    }

    /** Notifies both ends after independent delays. A killed server ignores it. */
    void connectionLost(Status status) {
      Inbound server = inbound;
      if (server != null) {
        time.in(latency(), server::cancelled);
      }
      time.in(latency(), () -> end(status, new Metadata()));
    }

    void end(Status status, Metadata trailers) {
      if (ended) {
        return;
      }
      ended = true;
      if (connection != null) {
        connection.calls.remove(this);
      }
      Listener<R> startedListener = listener;
      if (startedListener != null) {
        time.in(0, () -> startedListener.onClose(status, trailers));
      }
    }

    @Override
    public void request(int count) {}

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
      if (!ended) {
        sendToServer(Inbound::cancelled);
        end(Status.CANCELLED.withDescription(message), new Metadata());
      }
    }

    @Override
    public void halfClose() {
      sendToServer(Inbound::halfClosed);
    }

    @Override
    public void sendMessage(Q message) {
      if (ended) {
        return;
      }
      byte[] bytes = bytes(method.streamRequest(message));
      sendToServer(server -> server.message(bytes));
    }

    private void toClient(Runnable delivery) {
      Connection from = connection;
      if (from != null) {
        from.toClient.send(() -> {
          if (!ended) {
            delivery.run();
          }
        });
      }
    }

    @Override
    public void headers(Metadata answered) {
      toClient(() -> startedListener().onHeaders(answered));
    }

    @Override
    public void message(byte[] response) {
      toClient(() ->
          startedListener().onMessage(method.parseResponse(new ByteArrayInputStream(response))));
    }

    @Override
    public void close(Status status, Metadata trailers) {
      toClient(() -> end(status, trailers));
    }

    private Listener<R> startedListener() {
      if (listener == null) {
        throw new IllegalStateException("not started");
      }
      return listener;
    }
  }

  private static byte[] bytes(InputStream message) {
    try (message) {
      return message.readNBytes(message.available());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
