package io.varve.node.purge;

import io.grpc.ManagedChannel;
import io.varve.node.LocalNode;
import io.varve.node.cluster.WithOwnCluster;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ReadRequest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;

/** Tests that call the leader of their own cluster. */
abstract class WithClusterApi extends WithOwnCluster {
  private final Map<String, ManagedChannel> channels = new HashMap<>();

  @AfterEach
  final void closeChannels() {
    channels.values().forEach(ManagedChannel::shutdownNow);
  }

  private ManagedChannel leader() {
    return channels.computeIfAbsent(cluster.address(cluster.awaitLeader()), LocalNode::connect);
  }

  final ClusterServiceGrpc.ClusterServiceBlockingStub admin() {
    return ClusterServiceGrpc.newBlockingStub(leader()).withWaitForReady();
  }

  final LogServiceGrpc.LogServiceBlockingStub logs() {
    return LogServiceGrpc.newBlockingStub(leader()).withWaitForReady();
  }

  final long append(String log, NewEvent... events) {
    return append(log, Append.newBuilder().addAllEvents(List.of(events)));
  }

  final long append(String log, Append.Builder append) {
    return logs()
        .append(AppendRequest.newBuilder().setLog(log).setAppend(append).build())
        .getAppended()
        .getFirstPosition();
  }

  final void load(String source) {
    LogServiceGrpc.newBlockingStub(leader())
        .read(ReadRequest.newBuilder().setSource(source).build())
        .forEachRemaining(page -> {});
  }

  final void erase(String log, List<Long> positions) {
    admin()
        .erase(
            EraseRequest.newBuilder()
                .setLog(log)
                .addAllPositions(positions)
                .setReason("asked")
                .build());
  }
}
