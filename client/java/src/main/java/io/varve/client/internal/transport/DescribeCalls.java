package io.varve.client.internal.transport;

import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Lets concurrent leader searches share one {@code Describe} call per node. Each log searches by
 * itself, and a node serves only a few such calls at once. Thread-safe.
 */
final class DescribeCalls {

  private final Nodes nodes;

  /** The callbacks of each running call. Guarded by this. */
  private final Map<Address, List<UnaryCall.Callback<DescribeResponse>>> waiting = new HashMap<>();

  DescribeCalls(Nodes nodes) {
    this.nodes = nodes;
  }

  /** Joins the running call to a node, or starts one. */
  void join(Address address, long timeoutNanos, UnaryCall.Callback<DescribeResponse> callback) {
    synchronized (this) {
      var callbacks = waiting.computeIfAbsent(address, any -> new ArrayList<>());
      callbacks.add(callback);
      if (callbacks.size() > 1) {
        return;
      }
    }
    UnaryCall.start(
        nodes,
        address,
        ClusterServiceGrpc.getDescribeMethod(),
        DescribeRequest.getDefaultInstance(),
        timeoutNanos,
        new UnaryCall.Callback<DescribeResponse>() {
          @Override
          public void answered(DescribeResponse response, Optional<Address> leader) {
            finish(address).forEach(each -> each.answered(response, leader));
          }

          @Override
          public void failed(Failure failure, Optional<Address> leader) {
            finish(address).forEach(each -> each.failed(failure, leader));
          }
        });
  }

  private synchronized List<UnaryCall.Callback<DescribeResponse>> finish(Address address) {
    return Objects.requireNonNull(waiting.remove(address));
  }
}
