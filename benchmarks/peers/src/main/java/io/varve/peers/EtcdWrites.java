package io.varve.peers;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Puts a value if its key has the expected version. */
final class EtcdWrites implements Workload {
  private static final int MAX_PUTS_PER_TRANSACTION = 128;

  private final EtcdMembers members;
  private final ByteString value;
  private final Keys keys;
  private KVGrpc.KVStub leader;

  EtcdWrites(EtcdMembers members, byte[] value, Shape shape) throws InterruptedException {
    this.members = members;
    this.value = ByteString.copyFrom(value);
    this.keys = new Keys(shape);
    this.leader = KVGrpc.newStub(members.leader());
    TxnRequest.Builder puts = TxnRequest.newBuilder();
    for (int key = 0; key < shape.keys(); key++) {
      puts.addSuccess(put(ByteString.copyFromUtf8(keys.name(key))));
      if (puts.getSuccessCount() == MAX_PUTS_PER_TRANSACTION || key == shape.keys() - 1) {
        var _ = KVGrpc.newBlockingStub(leader.getChannel()).txn(puts.build());
        puts.clear();
      }
    }
  }

  @Override
  public void prepare() throws InterruptedException {
    leader = KVGrpc.newStub(members.leader());
  }

  @Override
  public void start(int slot, Consumer<@Nullable Throwable> done) {
    Keys.Key next = keys.next(slot);
    ByteString key = ByteString.copyFromUtf8(next.name());
    leader.txn(
        TxnRequest.newBuilder()
            .addCompare(
                Compare.newBuilder()
                    .setKey(key)
                    .setTarget(Compare.CompareTarget.VERSION)
                    .setResult(Compare.CompareResult.EQUAL)
                    .setVersion(next.version()))
            .addSuccess(put(key))
            .build(),
        new EtcdAnswer<>(TxnResponse::getSucceeded, done));
  }

  private RequestOp.Builder put(ByteString key) {
    return RequestOp.newBuilder()
        .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value));
  }
}
