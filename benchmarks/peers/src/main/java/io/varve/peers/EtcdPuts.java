package io.varve.peers;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.grpc.Channel;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Unconditional puts. Like Varve's client, it follows the leader and has a timeout of 10 s. */
final class EtcdPuts implements Workload {
  private static final int TIMEOUT_SECONDS = 10;
  private static final int LEADER_POLL_MILLIS = 250;

  private final EtcdMembers members;
  private final ByteString value;
  private volatile Channel leader;

  EtcdPuts(EtcdMembers members, byte[] value) throws InterruptedException {
    this.members = members;
    this.value = ByteString.copyFrom(value);
    this.leader = members.leader();
    var _ =
        Executors.newSingleThreadScheduledExecutor()
            .scheduleWithFixedDelay(this::findLeader, 0, LEADER_POLL_MILLIS, MILLISECONDS);
  }

  @Override
  public void start(int slot, Consumer<@Nullable Throwable> done) {
    String key = "bench-" + ThreadLocalRandom.current().nextInt(FixedRateDriver.KEYS);
    KVGrpc.newStub(leader)
        .withDeadlineAfter(TIMEOUT_SECONDS, SECONDS)
        .put(
            PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(value).build(),
            new EtcdAnswer<>(response -> true, done));
  }

  private void findLeader() {
    try {
      leader = members.leader();
    } catch (IllegalStateException noLeader) {
      // The next poll tries again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
