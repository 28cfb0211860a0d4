package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.ChangeIndexes;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.core.TestLog;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An entry that exhausts the heap would stop every node, again at each restart. */
class IndexedValueLimitTest {
  /** 128 values of about 100 digits, in 16 indexes: 30 such events stay within 8 MiB. */
  private static final String DATA =
      IntStream.rangeClosed(1, 128).mapToObj(i -> i + "e99").toList().toString();

  @TempDir private Path store;

  @Test
  void appendsAndEntriesHaveBoundedValues() {
    try (TestLog log = TestLog.founded(store)) {
      for (int i = 0; i < FieldIndexes.MAX; i++) {
        ChangeIndexes.Builder change = ChangeIndexes.newBuilder();
        change.getCreateBuilder().setName("i" + i).addFieldsBuilder().setData("");
        log.apply(IndexCommands.command(change, 1));
      }
      Append run =
          append(31).toBuilder()
              .setOrigin(Origin.newBuilder().setClientId("c").setBufferId("b").setFirstSequence(1))
              .build();
      assertThat(log.refused(append(31)).message()).contains("fewer events");
      assertThat(log.refused(run).refusal()).isEqualTo(Refusal.INVALID_ARGUMENT);

      List<AppendOutcome> entry = log.append(append(30), append(1), append(1));

      assertThat(((Refused) entry.get(2)).refusal()).isEqualTo(Refusal.OVERLOADED);
      assertThat(log.appended(append(1)).firstPosition()).isEqualTo(32);
    }
  }

  private static Append append(int events) {
    NewEvent event =
        TestLog.event("s", "T").toBuilder().setData(ByteString.copyFromUtf8(DATA)).build();
    return Append.newBuilder().addAllEvents(Collections.nCopies(events, event)).build();
  }
}
