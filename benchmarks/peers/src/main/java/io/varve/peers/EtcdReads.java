package io.varve.peers;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RangeRequest;
import io.grpc.Channel;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Reads one key, linearizably: that is etcd's default. */
final class EtcdReads implements Workload {
  private static final ByteString KEY = ByteString.copyFromUtf8("key");
  private static final RangeRequest READ = RangeRequest.newBuilder().setKey(KEY).build();

  private final EtcdMembers members;
  private KVGrpc.KVStub leader;

  EtcdReads(EtcdMembers members, byte[] value) throws InterruptedException {
    this.members = members;
    Channel channel = members.leader();
    this.leader = KVGrpc.newStub(channel);
    KVGrpc.newBlockingStub(channel)
        .put(PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFrom(value)).build());
  }

  @Override
  public void prepare() throws InterruptedException {
    leader = KVGrpc.newStub(members.leader());
  }

  @Override
  public void start(int slot, Consumer<@Nullable Throwable> done) {
    leader.range(READ, new EtcdAnswer<>(response -> response.getKvsCount() == 1, done));
  }
}
