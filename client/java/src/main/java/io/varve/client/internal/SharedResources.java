package io.varve.client.internal;

import io.varve.client.ClusterOptions;
import io.varve.client.internal.append.AppendConnections;
import io.varve.client.internal.append.Appender;
import io.varve.client.internal.read.OpenReads;
import io.varve.client.internal.read.ReadBatches;
import io.varve.client.internal.routing.LogLocator;
import io.varve.client.internal.routing.LogRoute;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.ClientSettings;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Deadlines;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Libraries;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.Route;
import io.varve.client.internal.transport.TaskThread;
import io.varve.client.internal.transport.Transport;
import io.varve.client.internal.transport.Unary;
import io.varve.client.internal.transport.UnaryCall;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import io.varve.sources.LogNames;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/** The threads and connections that the clients of all logs share. Thread-safe. */
final class SharedResources {
  private static final long IDLE_STREAM_NANOS = TimeUnit.SECONDS.toNanos(30);

  final ClientSettings settings;
  final Transport transport;

  /** The first cluster. */
  final Nodes nodes;

  /** One view per cluster if there are several; otherwise empty. */
  final List<SharedResources> clusters;

  final LogLocator locator;
  final Completions completions;
  final Unary unary;
  final ReadBatches batches;
  final Deadlines deadlines;
  final AppendConnections appendConnections;
  final OpenReads open;

  // Guarded by this.
  private final Map<String, DefaultVarveClient> others = new HashMap<>();
  private boolean closed;

  SharedResources(ClientSettings settings, List<ClusterOptions> otherClusters) {
    List<ClusterOptions> all = new ArrayList<>(otherClusters);
    all.add(0, new ClusterOptions(settings.targets(), settings.tls(), settings.token()));
    requireDisjoint(all);
    Libraries.check();
    this.settings = settings;
    this.transport = new Transport(settings.tls(), settings.token(), settings.connectTimeout());
    this.nodes = new Nodes(addresses(all.get(0)), transport, settings.learnAddresses());
    this.completions = new Completions(settings.executor());
    this.unary = new Unary(nodes, transport, settings.retry(), completions);
    this.batches = new ReadBatches(transport, completions);
    this.deadlines = new Deadlines(transport.networkThread(), completions);
    this.appendConnections = new AppendConnections();
    this.open = new OpenReads();
    List<Nodes> located = new ArrayList<>(List.of(nodes));
    List<Transport> transports = new ArrayList<>(List.of(transport));
    try {
      for (ClusterOptions other : otherClusters) {
        Transport credentials = new Transport(transport, other.tls(), other.token());
        transports.add(credentials);
        located.add(new Nodes(addresses(other), credentials, settings.learnAddresses()));
      }
    } catch (RuntimeException unreadable) {
      transport.close();
      throw unreadable;
    }
    this.locator = new LogLocator(located, transport, settings);
    this.clusters =
        otherClusters.isEmpty()
            ? List.of()
            : IntStream.range(0, all.size())
                .mapToObj(i -> new SharedResources(this, transports.get(i), located.get(i)))
                .toList();
    located.forEach(cluster -> cluster.onLeader(() -> learnMembers(cluster)));
  }

  /** Creates a view of one cluster, which closes with its owner. */
  private SharedResources(SharedResources owner, Transport transport, Nodes nodes) {
    this.settings = owner.settings;
    this.transport = transport;
    this.nodes = nodes;
    this.completions = owner.completions;
    this.unary = owner.unary.on(nodes);
    this.batches = owner.batches;
    this.deadlines = owner.deadlines;
    this.appendConnections = owner.appendConnections;
    this.open = owner.open;
    this.locator = owner.locator;
    this.clusters = List.of();
  }

  private static List<Address> addresses(ClusterOptions cluster) {
    return cluster.targets().stream().map(Address::parse).distinct().toList();
  }

  private static void requireDisjoint(List<ClusterOptions> clusters) {
    Set<Address> seen = new HashSet<>();
    for (ClusterOptions cluster : clusters) {
      for (Address target : addresses(cluster)) {
        if (!seen.add(target)) {
          throw new IllegalArgumentException(target + " is a target of two clusters");
        }
      }
    }
  }

  /**
   * Whether a log must be looked up. The first cluster has "default", and rejects invalid names.
   */
  boolean isRouted(String log) {
    return !clusters.isEmpty() && LogNames.isName(log) && !LogNames.isDefault(log);
  }

  Route newRoute(String log) {
    return isRouted(log) ? new LogRoute(log, locator) : nodes;
  }

  /**
   * Returns the cluster for a call about a prefix. Choosing one of several would skip logs
   * silently.
   */
  Nodes onlyCluster() {
    if (!clusters.isEmpty()) {
      throw prefixSpansClusters();
    }
    return nodes;
  }

  static IllegalStateException prefixSpansClusters() {
    return new IllegalStateException(
        "this client has several clusters: use a prefix of logs with each of client.clusters()");
  }

  /** Refreshes the member addresses after a leader change. */
  private void learnMembers(Nodes nodes) {
    UnaryCall.start(
        nodes,
        nodes.leaderOrAny(),
        ClusterServiceGrpc.getDescribeMethod(),
        DescribeRequest.getDefaultInstance(),
        settings.connectTimeout().toNanos(),
        new UnaryCall.Callback<DescribeResponse>() {
          @Override
          public void answered(DescribeResponse response, Optional<Address> leader) {
            nodes.members(
                response.getMembersList().stream().map(Member::getClientAddress).toList());
          }

          @Override
          public void failed(Failure failure, Optional<Address> leader) {
            // Retried at the next leader change.
          }
        });
  }

  /** Returns the cached client for a log, creating it if needed. */
  synchronized DefaultVarveClient clientOf(String log) {
    if (others.isEmpty()) {
      restLater();
    }
    DefaultVarveClient client =
        others.computeIfAbsent(
            log, name -> new DefaultVarveClient(this, new LogState(name, Optional.empty()), false));
    if (closed) {
      client.appender().closeSoon();
    }
    return client;
  }

  private synchronized List<Appender> otherAppenders() {
    return others.values().stream().map(DefaultVarveClient::appender).toList();
  }

  private void restLater() {
    // A closed client drops the task.
    TaskThread.Timer _ =
        transport
            .appendThread()
            .schedule(
                () -> {
                  otherAppenders().forEach(Appender::restIfIdle);
                  restLater();
                },
                IDLE_STREAM_NANOS);
  }

  /** Closes the clients of all logs. */
  void close(Appender first) {
    if (!open.refuseNew()) {
      return;
    }
    // The append thread runs tasks in order, so waiting for the last close covers them all.
    closeAppendersSoon();
    clusters.forEach(SharedResources::closeAppendersSoon);
    first.close();
    batches.close();
    unary.close();
    open.closeAll();
    locator.close();
    locator.clusters().forEach(Nodes::close);
    transport.close();
  }

  private void closeAppendersSoon() {
    synchronized (this) {
      closed = true;
    }
    otherAppenders().forEach(Appender::closeSoon);
  }
}
