package io.varve.node;

import static io.varve.node.Requests.append;
import static io.varve.node.Requests.errorOf;
import static io.varve.node.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.grpc.StatusException;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.BlockingClientCall;
import io.varve.proto.v1.BackupServiceGrpc;
import io.varve.proto.v1.BeginCopy;
import io.varve.proto.v1.CopyStoreRequest;
import io.varve.proto.v1.CopyStoreResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.NoteBackupRequest;
import io.varve.proto.v1.StoreCopy;
import io.varve.proto.v1.StoreFile;
import io.varve.statemachine.scrub.FileChecksum;
import io.varve.testing.Eventually;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the backup RPCs on leaders and followers. */
@Timeout(180)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("integration")
class BackupApiTest {
  @TempDir Path files;
  private NodeCluster cluster;

  @BeforeAll
  void start(@TempDir Path directory) {
    cluster = new NodeCluster(directory);
  }

  @AfterAll
  void stop() {
    cluster.close();
    assertThat(cluster.cluster().halts()).isEmpty();
  }

  private BackupServiceGrpc.BackupServiceBlockingV2Stub stub(String node) {
    return BackupServiceGrpc.newBlockingV2Stub(cluster.channel(node))
        .withDeadlineAfter(60, TimeUnit.SECONDS);
  }

  private BlockingClientCall<CopyStoreRequest, CopyStoreResponse> begin(String node)
      throws InterruptedException, StatusException {
    return send(stub(node).copyStore(), begin(BeginCopy.getDefaultInstance()));
  }

  /** A call that has received its copy's manifest. */
  private record Opened(
      BlockingClientCall<CopyStoreRequest, CopyStoreResponse> call, StoreCopy copy) {

    void cancel() {
      call.cancel("enough", null);
    }
  }

  /** Opens a copy, retrying until the node has released cancelled ones. */
  private Opened open(String node) {
    AtomicReference<Opened> opened = new AtomicReference<>();
    Eventually.holds(() -> {
      try {
        var call = begin(node);
        opened.set(new Opened(call, call.read().getCopy()));
        return true;
      } catch (StatusException e) {
        return false;
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    });
    return opened.get();
  }

  private static CopyStoreRequest begin(BeginCopy begin) {
    return CopyStoreRequest.newBuilder().setBegin(begin).build();
  }

  private static CopyStoreRequest file(String name) {
    return CopyStoreRequest.newBuilder().setFile(name).build();
  }

  private static BlockingClientCall<CopyStoreRequest, CopyStoreResponse> send(
      BlockingClientCall<CopyStoreRequest, CopyStoreResponse> call, CopyStoreRequest request)
      throws InterruptedException, StatusException {
    assertThat(call.write(request)).isTrue();
    return call;
  }

  /** Returns the error that ends the call. */
  private static Error refusal(BlockingClientCall<CopyStoreRequest, CopyStoreResponse> call) {
    return errorOf(() -> {
      try {
        var _ = call.read();
      } catch (StatusException e) {
        throw new StatusRuntimeException(e.getStatus(), e.getTrailers());
      } catch (InterruptedException e) {
        throw new IllegalStateException(e);
      }
    });
  }

  @Test
  void copyFromAnyNodeIncludesAcknowledgedAppends() throws Exception {
    for (String node : List.of(cluster.leader(), cluster.follower())) {
      long position =
          cluster
              .stub(cluster.leader())
              .append(request(append("a", "T")))
              .getAppended()
              .getLastPosition();

      Opened opened = open(node);
      var call = opened.call();
      StoreCopy copy = opened.copy();

      assertThat(copy.getNodeId()).isEqualTo(node);
      assertThat(copy.getHead()).isGreaterThanOrEqualTo(position);
      for (StoreFile file : copy.getFilesList()) {
        send(call, file(file.getName()));
        Path received = files.resolve(node + "-" + file.getName());
        try (OutputStream out = Files.newOutputStream(received)) {
          for (long rest = file.getBytes(); rest > 0; ) {
            ByteString data = call.read().getData();
            data.writeTo(out);
            rest -= data.size();
          }
        }
        assertThat((int) FileChecksum.of(received).crc32c()).isEqualTo(file.getCrc32C());
      }
      call.halfClose();
      assertThat(call.read()).isNull();
    }
  }

  @Test
  void thirdConcurrentCopyIsRejectedUntilOneIsCancelled() throws Exception {
    String node = cluster.follower();
    Opened first = open(node);
    Opened second = open(node);

    Error refused = refusal(begin(node));
    assertThat(refused.getCode()).isEqualTo(ErrorCode.ERROR_CODE_OVERLOADED);
    assertThat(refused.getMessage()).contains("copies of this node's store (limit 2)");

    first.cancel();
    open(node).cancel();
    second.cancel();
  }

  @Test
  void invalidRequestErrorNamesField() throws Exception {
    String node = cluster.leader();
    Error first = refusal(send(stub(node).copyStore(), file("CURRENT")));
    assertThat(first.getField()).isEqualTo("begin");

    Error outside = refusal(send(open(node).call(), file("../identity")));
    assertThat(outside.getField()).isEqualTo("file");
    assertThat(outside.getMessage()).contains("no file named \"../identity\"");

    BeginCopy other =
        BeginCopy.newBuilder().setLogIdentity(ByteString.copyFrom(new byte[16])).build();
    assertThat(refusal(send(stub(node).copyStore(), begin(other))).getCode())
        .isNotEqualTo(ErrorCode.ERROR_CODE_UNSPECIFIED);

    assertThat(note(node, noteRequest().clearLogIdentity()).getField()).isEqualTo("log_identity");
    assertThat(note(node, noteRequest().clearTaken()).getField()).isEqualTo("taken");
  }

  @Test
  void noteBackupSucceedsOnAnyNode() throws Exception {
    for (String node : List.of(cluster.leader(), cluster.follower())) {
      assertThat(stub(node).noteBackup(noteRequest().build())).isNotNull();
    }
  }

  private NoteBackupRequest.Builder noteRequest() {
    Opened opened = open(cluster.leader());
    opened.cancel();
    return NoteBackupRequest.newBuilder()
        .setLogIdentity(opened.copy().getLogIdentity())
        .setTaken(Timestamp.newBuilder().setSeconds(1_800_000_000));
  }

  private Error note(String node, NoteBackupRequest.Builder request) {
    return errorOf(() -> {
      try {
        var _ = stub(node).noteBackup(request.build());
      } catch (StatusException e) {
        throw new StatusRuntimeException(e.getStatus(), e.getTrailers());
      }
    });
  }
}
