package io.varve.client.internal;

import io.varve.client.internal.append.AppendConnections;
import io.varve.client.internal.append.Appender;
import io.varve.client.internal.read.OpenReads;
import io.varve.client.internal.read.ReadBatches;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.ClientSettings;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.Deadlines;
import io.varve.client.internal.transport.Failure;
import io.varve.client.internal.transport.Libraries;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.TaskThread;
import io.varve.client.internal.transport.Transport;
import io.varve.client.internal.transport.Unary;
import io.varve.client.internal.transport.UnaryCall;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The threads and connections that the clients of all logs share. Thread-safe. */
final class SharedResources {
  private static final long IDLE_STREAM_NANOS = TimeUnit.SECONDS.toNanos(30);

  final ClientSettings settings;
  final Transport transport;
  final Nodes nodes;
  final Completions completions;
  final Unary unary;
  final ReadBatches batches;
  final Deadlines deadlines;
  final AppendConnections appendConnections;
  final OpenReads open = new OpenReads();

  // Guarded by this.
  private final Map<String, DefaultVarveClient> others = new HashMap<>();
  private boolean closed;

  SharedResources(ClientSettings settings) {
    if (settings.targets().isEmpty()) {
      throw new IllegalArgumentException("name at least one target");
    }
    List<Address> targets = settings.targets().stream().map(Address::parse).distinct().toList();
    Libraries.check();
    this.settings = settings;
    this.transport = new Transport(settings.tls(), settings.token(), settings.connectTimeout());
    this.nodes = new Nodes(targets, transport, settings.learnAddresses());
    this.completions = new Completions(settings.executor());
    this.unary = new Unary(nodes, transport, settings.retry(), completions);
    this.batches = new ReadBatches(nodes, transport, completions);
    this.deadlines = new Deadlines(transport.networkThread(), completions);
    this.appendConnections = new AppendConnections(transport);
    nodes.onLeader(this::learnMembers);
  }

  /** Refreshes the member addresses after a leader change. */
  private void learnMembers() {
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
    TaskThread.Timer unused =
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
    synchronized (this) {
      closed = true;
    }
    // The append thread runs tasks in order, so waiting for the last close covers them all.
    otherAppenders().forEach(Appender::closeSoon);
    first.close();
    batches.close();
    unary.close();
    open.closeAll();
    nodes.close();
    transport.close();
  }
}
