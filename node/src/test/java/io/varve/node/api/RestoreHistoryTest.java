package io.varve.node.api;

import static io.varve.node.Requests.errorOf;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.node.LocalNode;
import io.varve.node.LocalReplicator;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.GetAppendRequest;
import io.varve.proto.v1.NewEvent;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A restored log still deduplicates the appends from its backup. */
@Timeout(60)
class RestoreHistoryTest {

  private static final ByteString FORMER = ByteString.fromHex("00112233445566778899aabbccddeeff");
  private static final ByteString UNRELATED =
      ByteString.fromHex("10112233445566778899aabbccddeeff");
  private static final ByteString KEPT = ByteString.fromHex("20112233445566778899aabbccddeeff");
  private static final ByteString NEW = ByteString.fromHex("30112233445566778899aabbccddeeff");

  @TempDir private Path directory;
  private LocalNode node;

  /** Simulates a restore of four events, of which the first three had left the dedup window. */
  @BeforeEach
  void start() {
    node = new LocalNode(directory);
    Append.Builder begin = Append.newBuilder();
    for (int i = 0; i < 3; i++) {
      begin.addEvents(event("s", ""));
    }
    begin.addEvents(event("_varve/restores", "no JSON").toBuilder().setType("LogRestored"));
    begin.addEvents(
        event(
                "_varve/restores",
                """
                {"logIdentity":"00112233-4455-6677-8899-aabbccddeeff","lastPosition":4,
                 "appendIdsAfter":3}\
                """)
            .toBuilder()
            .setType("LogRestored"));
    // Bypass the API, as a restore does: clients cannot append to this source.
    AppendBatch batch =
        AppendBatch.newBuilder()
            .addAppends(begin)
            .setSaltSeed(ByteString.copyFrom(new byte[16]))
            .build();
    assertThat(node.raft.replicate(Command.newBuilder().setFormat(1).setAppendBatch(batch).build()))
        .succeedsWithin(10, TimeUnit.SECONDS);
    assertThat(append(LocalReplicator.LOG_IDENTITY, KEPT, 3).hasAppended()).isTrue();
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private static NewEvent event(String source, String data) {
    return NewEvent.newBuilder()
        .setSource(source)
        .setType("T")
        .setData(ByteString.copyFromUtf8(data))
        .build();
  }

  private AppendResponse send(ByteString identity, Append.Builder append) {
    return node.stub()
        .append(AppendRequest.newBuilder().setLogIdentity(identity).setAppend(append).build());
  }

  private AppendResponse append(ByteString identity, ByteString id, long known) {
    return send(
        identity,
        Append.newBuilder()
            .setAppendId(AppendId.newBuilder().setId(id).setKnownPosition(known))
            .addEvents(event("s", "1")));
  }

  @Test
  void formerLogIdentityIsAcceptedOnlyForKnownAppendIds() {
    assertThat(append(FORMER, KEPT, 3).getAppended().getReplayed()).isTrue();
    GetAppendRequest.Builder lookup =
        GetAppendRequest.newBuilder()
            .setAppendId(AppendId.newBuilder().setId(KEPT).setKnownPosition(3));
    assertThat(node.stub().getAppend(lookup.setLogIdentity(FORMER).build()).hasAppended()).isTrue();

    assertThat(errorOf(() -> append(FORMER, NEW, 3)).getCode())
        .isEqualTo(ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH);
    assertThat(errorOf(() -> append(UNRELATED, KEPT, 3)).getCode())
        .isEqualTo(ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH);
    assertThat(
            errorOf(() -> node.stub().getAppend(lookup.setLogIdentity(UNRELATED).build()))
                .getCode())
        .isEqualTo(ErrorCode.ERROR_CODE_LOG_IDENTITY_MISMATCH);
  }

  @Test
  void unknownAppendIdOlderThanRestoredWindowIsRejected() {
    ByteString identity = LocalReplicator.LOG_IDENTITY;

    Error refused = errorOf(() -> append(identity, NEW, 2));

    assertThat(refused.getCode()).isEqualTo(ErrorCode.ERROR_CODE_FATE_UNKNOWN);
    assertThat(refused.getField()).isEqualTo("append.append_id.known_position");
    assertThat(append(identity, KEPT, 2).getAppended().getReplayed()).isTrue();
    assertThat(append(identity, NEW, 3).getAppended().getReplayed()).isFalse();
    assertThat(append(identity, NEW, 2).getAppended().getReplayed()).isTrue();
  }
}
