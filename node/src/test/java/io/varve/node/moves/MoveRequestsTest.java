package io.varve.node.moves;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.node.wire.ErrorException;
import io.varve.proto.v1.AdvanceMoveRequest;
import io.varve.proto.v1.MoveStep;
import io.varve.proto.v1.WriteLogImageRequest;
import java.util.List;
import org.junit.jupiter.api.Test;

class MoveRequestsTest {
  @Test
  void malformedRequestsNameTheirField() {
    AdvanceMoveRequest step = AdvanceMoveRequest.newBuilder().setLog("a").setNumber(1).build();
    WriteLogImageRequest.Builder write = WriteLogImageRequest.newBuilder().setLog("a").setNumber(1);
    MoveRequests.check(step);
    MoveRequests.check(write.build());

    for (String log : List.of("", "default", "_groups", "a b")) {
      refuses("log", () -> MoveRequests.check(step.toBuilder().setLog(log).build()));
    }
    for (long number : List.of(0L, -1L, Long.MAX_VALUE)) {
      refuses("number", () -> MoveRequests.check(step.toBuilder().setNumber(number).build()));
    }
    refuses(
        "peer",
        () -> MoveRequests.check(step.toBuilder().setStep(MoveStep.MOVE_STEP_SEAL).build()));
    refuses("peer", () -> MoveRequests.check(step.toBuilder().setPeer("b1:4520").build()));
    write.getChunkBuilder().setContent(ByteString.copyFrom(new byte[7 << 20]));
    refuses("chunk.content", () -> MoveRequests.check(write.build()));
    for (int section : List.of(-1, 17)) {
      write.getChunkBuilder().getFromBuilder().setSection(section);
      refuses("chunk.from.section", () -> MoveRequests.check(write.build()));
    }
  }

  private static void refuses(String field, Runnable check) {
    assertThatThrownBy(check::run)
        .isInstanceOfSatisfying(
            ErrorException.class, e -> assertThat(e.error().getField()).isEqualTo(field));
  }
}
