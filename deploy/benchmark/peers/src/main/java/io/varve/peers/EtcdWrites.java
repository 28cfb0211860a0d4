package io.varve.peers;

import com.google.protobuf.ByteString;
import io.etcd.jetcd.api.Compare;
import io.etcd.jetcd.api.KVGrpc;
import io.etcd.jetcd.api.PutRequest;
import io.etcd.jetcd.api.RequestOp;
import io.etcd.jetcd.api.TxnRequest;
import io.etcd.jetcd.api.TxnResponse;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Puts a value if its key has the expected version. Each slot has its own keys. */
final class EtcdWrites implements Workload {
  private static final int KEYS_PER_SLOT = 32;

  private final EtcdMembers members;
  private final ByteString value;
  private final Keys[] keysOfSlot;
  private KVGrpc.KVStub leader;

  EtcdWrites(EtcdMembers members, byte[] value, int slots) throws InterruptedException {
    this.members = members;
    this.value = ByteString.copyFrom(value);
    this.keysOfSlot = Stream.generate(Keys::new).limit(slots).toArray(Keys[]::new);
    this.leader = KVGrpc.newStub(members.leader());
  }

  @Override
  public void prepare() throws InterruptedException {
    leader = KVGrpc.newStub(members.leader());
  }

  @Override
  public void start(int slot, Consumer<@Nullable Throwable> done) {
    leader.txn(
        keysOfSlot[slot].nextPut(value),
        new EtcdAnswer<>(
            TxnResponse::getSucceeded,
            failure -> {
              if (failure != null) {
                // The key's version is unknown now, so every later comparison might fail.
                keysOfSlot[slot] = new Keys();
              }
              done.accept(failure);
            }));
  }

  /** Keys that are written in turn, so the number of puts gives the version of each. */
  private static final class Keys {
    private final String prefix = Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
    private long puts;

    TxnRequest nextPut(ByteString value) {
      ByteString key = ByteString.copyFromUtf8(prefix + "/" + puts % KEYS_PER_SLOT);
      long version = puts / KEYS_PER_SLOT;
      puts++;
      return TxnRequest.newBuilder()
          .addCompare(
              Compare.newBuilder()
                  .setKey(key)
                  .setTarget(Compare.CompareTarget.VERSION)
                  .setResult(Compare.CompareResult.EQUAL)
                  .setVersion(version))
          .addSuccess(
              RequestOp.newBuilder()
                  .setRequestPut(PutRequest.newBuilder().setKey(key).setValue(value)))
          .build();
    }
  }
}
