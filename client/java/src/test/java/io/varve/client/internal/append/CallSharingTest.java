package io.varve.client.internal.append;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.client.AppendRequest;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.FurtherAppend;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class CallSharingTest {
  private static final long DEADLINE = TimeUnit.SECONDS.toNanos(10);
  private final CallSharing sharing = new CallSharing("tenant", 3);

  private static AppendOp op(int bytes, long deadline) {
    return new AppendOp(AppendRequest.Automatic.INSTANCE, new byte[bytes], deadline);
  }

  private static AppendQueues waiting(int count, AppendOp op) {
    AppendQueues queues = new AppendQueues(256, 1 << 20);
    queues.waiting().addAll(Collections.nCopies(count, op));
    return queues;
  }

  @Test
  void busyLogStopsSharingCallUntilReset() {
    assertThat(sharing.allows(waiting(16, op(100, DEADLINE)), 0)).isTrue();
    assertThat(sharing.allows(waiting(17, op(100, DEADLINE)), 0)).isFalse();
    assertThat(sharing.allows(waiting(1, op(100, DEADLINE)), 0)).isFalse();
    sharing.reset();
    assertThat(sharing.allows(waiting(1, op(100, DEADLINE)), 0)).isTrue();
  }

  @Test
  void largeUrgentOrNonRetriableAppendsUseDedicatedCall() {
    for (AppendOp op :
        List.of(
            op(1 << 20, DEADLINE),
            op(100, DEADLINE / 10),
            new AppendOp(AppendRequest.None.INSTANCE, new byte[1], DEADLINE))) {
      sharing.reset();
      assertThat(sharing.allows(waiting(1, op), 0)).isFalse();
    }
    assertThat(new CallSharing("tenant", 1).allows(waiting(1, op(100, DEADLINE)), 0)).isFalse();
  }

  @Test
  void frameDoesNotRepeatLogNameOfFirstAppend() throws IOException {
    byte[] none = {};
    ByteString identity = ByteString.copyFromUtf8("0123456789abcdef");
    AppendFrame frame =
        new AppendFrame(AppendFrame.encodeLog("a", ByteString.EMPTY), none, none, 1);
    assertThat(frame.add(AppendFrame.encodeLog("b", identity), none, none, 2)).isTrue();
    assertThat(frame.add(AppendFrame.encodeLog("a", ByteString.EMPTY), none, none, 3)).isTrue();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    frame.writeTo(out);

    AppendStreamRequest sent = AppendStreamRequest.parseFrom(out.toByteArray());
    assertThat(frame.size()).isEqualTo(out.size());
    assertThat(sent.getLog()).isEqualTo("a");
    assertThat(sent.getFurtherList()).extracting(FurtherAppend::getLog).containsExactly("b", "");
    assertThat(sent.getFurther(0).getLogIdentity()).isEqualTo(identity);
  }
}
