package io.varve.statemachine.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.varve.proto.replicated.v1.Activation;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class BatchBytesTest {
  private static final Append FIRST =
      Append.newBuilder().addEvents(NewEvent.newBuilder().setSource("s").setType("T")).build();
  private static final Command COMMAND =
      Command.newBuilder()
          .setFormat(4)
          .setAppendBatch(
              AppendBatch.newBuilder()
                  .setRecordedMicros(1L << 50)
                  .setSaltSeed(ByteString.copyFromUtf8("seed"))
                  .addAppends(FIRST)
                  .addAppends(Append.getDefaultInstance())
                  .addLogs("")
                  .addLogs("shop"))
          .build();

  private static Optional<BatchBytes> read(byte[] command, int length) {
    return BatchBytes.read(Arrays.copyOf(command, command.length + 5), length);
  }

  private static Optional<BatchBytes> read(Command command) {
    return read(command.toByteArray(), command.getSerializedSize());
  }

  @Test
  void readsEveryFieldOfABatch() {
    BatchBytes batch = read(COMMAND).orElseThrow();

    assertThat(COMMAND.getAppendBatch().getAllFields())
        .hasSameSizeAs(AppendBatch.getDescriptor().getFields());
    assertThat(batch.format()).isEqualTo(4);
    assertThat(batch.recordedMicros()).isEqualTo(1L << 50);
    assertThat(batch.saltSeed().toStringUtf8()).isEqualTo("seed");
    assertThat(batch.appends())
        .map(AppendBytes::parse)
        .containsExactly(FIRST, Append.getDefaultInstance());
    assertThat(batch.logs()).containsExactly("", "shop");
  }

  @Test
  void fallsBackToParserForOtherKindsUnknownFieldsAndTruncation() {
    UnknownFieldSet unknown =
        UnknownFieldSet.newBuilder()
            .addField(99, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    Command.Builder within = COMMAND.toBuilder();
    within.getAppendBatchBuilder().setUnknownFields(unknown);

    assertThat(read(COMMAND.toBuilder().setActivation(Activation.getDefaultInstance()).build()))
        .isEmpty();
    assertThat(read(COMMAND.toBuilder().setUnknownFields(unknown).build())).isEmpty();
    assertThat(read(within.build())).isEmpty();
    for (int length = 0; length < COMMAND.getSerializedSize(); length++) {
      assertThat(read(COMMAND.toByteArray(), length)).as("%d bytes", length).isEmpty();
    }
  }
}
