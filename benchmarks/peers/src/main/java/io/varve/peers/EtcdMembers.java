package io.varve.peers;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.api.MaintenanceGrpc;
import io.etcd.jetcd.api.StatusRequest;
import io.etcd.jetcd.api.StatusResponse;
import io.grpc.Channel;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.StatusRuntimeException;
import java.util.List;

/** One connection to each member of an etcd cluster. */
final class EtcdMembers {
  /** Limits attempts instead of time, because the process may be suspended between them. */
  private static final int ATTEMPTS = 100;

  private final List<Channel> members;

  EtcdMembers(List<String> addresses) {
    members = addresses.stream().map(EtcdMembers::connect).toList();
  }

  /** Finds the current leader. A follower would forward every request, and so be slower. */
  Channel leader() throws InterruptedException {
    StatusRuntimeException lastFailure = null;
    for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
      for (Channel member : members) {
        try {
          if (leads(member)) {
            return member;
          }
        } catch (StatusRuntimeException failure) {
          lastFailure = failure;
        }
      }
      Thread.sleep(200);
    }
    throw new IllegalStateException("etcd has no leader", lastFailure);
  }

  private static boolean leads(Channel member) {
    StatusResponse status =
        MaintenanceGrpc.newBlockingStub(member)
            .withDeadlineAfter(2, SECONDS)
            .status(StatusRequest.getDefaultInstance());
    return status.getLeader() == status.getHeader().getMemberId();
  }

  private static Channel connect(String address) {
    // Answers are handled on the network's thread, which leaves more processor time to etcd.
    return Grpc.newChannelBuilder(address, InsecureChannelCredentials.create())
        .directExecutor()
        .build();
  }
}
