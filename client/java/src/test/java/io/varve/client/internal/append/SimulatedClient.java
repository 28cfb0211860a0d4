package io.varve.client.internal.append;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.varve.client.RetryPolicy;
import io.varve.client.Tracing;
import io.varve.client.internal.transport.Address;
import io.varve.client.internal.transport.ClientSettings;
import io.varve.client.internal.transport.Completions;
import io.varve.client.internal.transport.LogState;
import io.varve.client.internal.transport.Network;
import io.varve.client.internal.transport.Nodes;
import io.varve.client.internal.transport.TaskThread;
import io.varve.node.simulation.SimulatedNetwork;
import io.varve.node.simulation.VirtualTime;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;

/** The client's append path, in virtual time. */
public final class SimulatedClient implements Network, TaskThread {

  private final String name;
  private final VirtualTime time;
  private final SimulatedNetwork network;
  private final Map<String, Appender> appenders = new HashMap<>();
  private final AppendConnections connections = new AppendConnections();
  private final ClientSettings settings;
  private final Nodes nodes;

  public SimulatedClient(
      String name, List<String> targets, VirtualTime time, SimulatedNetwork network) {
    this.name = name;
    this.time = time;
    this.network = network;
    this.settings =
        new ClientSettings(
            targets,
            "",
            Optional.<UUID>empty(),
            Duration.ofSeconds(10),
            Duration.ofSeconds(2),
            RetryPolicy.defaults(),
            256,
            10_000,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            true,
            Duration.ofSeconds(10),
            Tracing.none(),
            false);
    this.nodes = new Nodes(targets.stream().map(Address::parse).toList(), this, true);
  }

  void append(String log, AppendOp op) {
    var _ = appenders.computeIfAbsent(log, this::appender).append(op);
  }

  private Appender appender(String log) {
    return new Appender(
        nodes,
        new LogState(log, Optional.empty()),
        this,
        connections,
        new Completions(Optional.empty()),
        settings);
  }

  @Override
  public boolean execute(Runnable task) {
    time.in(0, task);
    return true;
  }

  @Override
  public Timer schedule(Runnable task, long nanos) {
    return time.in(nanos, task)::cancel;
  }

  @Override
  public boolean isCurrent() {
    return true;
  }

  @Override
  public TaskThread appendThread() {
    return this;
  }

  @Override
  public TaskThread networkThread() {
    return this;
  }

  @Override
  public ManagedChannel appendChannel(Address address) {
    return network.channel(name, address.toString());
  }

  @Override
  public ManagedChannel networkChannel(Address address) {
    return network.channel(name, address.toString());
  }

  @Override
  public Duration connectTimeout() {
    return Duration.ofSeconds(2);
  }

  @Override
  public Deadline.Ticker clock() {
    return new Deadline.Ticker() {
      @Override
      public long nanoTime() {
        return time.nanoTime();
      }
    };
  }

  @Override
  public Random random() {
    return time.random();
  }
}
