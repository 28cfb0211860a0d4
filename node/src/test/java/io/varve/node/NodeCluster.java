package io.varve.node;

import io.grpc.ManagedChannel;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** A {@link TestCluster} of three whole nodes, with a gRPC connection to each. */
final class NodeCluster implements AutoCloseable {

  private final TestCluster cluster;
  private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();

  NodeCluster(Path directory) {
    cluster = TestCluster.whole(directory, 3, config -> {}).start().awaitReady();
  }

  TestCluster cluster() {
    return cluster;
  }

  /** The id of the node that leads. */
  String leader() {
    return cluster.awaitLeader();
  }

  /** The id of a running node that does not lead. */
  String follower() {
    return cluster.othersThan(leader()).get(0);
  }

  String address(String id) {
    return cluster.address(id);
  }

  ManagedChannel channel(String id) {
    return channels.computeIfAbsent(id, missing -> LocalNode.connect(address(id)));
  }

  LogServiceGrpc.LogServiceBlockingStub stub(String id) {
    return LogServiceGrpc.newBlockingStub(channel(id)).withDeadlineAfter(30, TimeUnit.SECONDS);
  }

  LogServiceGrpc.LogServiceStub async(String id) {
    return LogServiceGrpc.newStub(channel(id));
  }

  @Override
  public void close() {
    channels.values().forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }
}
