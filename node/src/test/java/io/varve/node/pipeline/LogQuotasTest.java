package io.varve.node.pipeline;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.pipeline.PipelineAnswer.Reason;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the quotas of non-default logs, under a simulated clock. */
class LogQuotasTest {
  private long now = -5;
  private long stored;

  private LogQuotas quotas(int appendsPerSecond, long bytes) {
    return new LogQuotas(
        log -> new LogQuota(appendsPerSecond, bytes),
        log -> log.equals("large") ? stored : 0,
        () -> now);
  }

  @Test
  void floodedLogIsRateLimitedWithoutAffectingOthers() {
    LogQuotas quotas = quotas(1_000, 0);
    int admitted = 0;
    for (int step = 0; step < 100_000; step++, now += 100_000) {
      admitted += quotas.admit("flooded", false).isEmpty() ? 1 : 0;
      assertThat(quotas.admit("", false)).isEmpty();
      if (step % 100 == 0) {
        assertThat(quotas.admit("quiet", false)).isEmpty();
      }
    }

    assertThat(admitted).as("in 10 s, and a burst").isEqualTo(10_250);
  }

  @Test
  void logOverSizeQuotaRejectsAppends() {
    LogQuotas quotas = quotas(0, 1_000);
    stored = 1_000;
    assertThat(quotas.admit("large", false)).isEmpty();

    stored = 1_001;
    now += 1_000_000_000;

    assertThat(quotas.admit("large", false))
        .contains(
            new NotAppended(
                Reason.STORAGE_FULL, "the log \"large\" has 1001 bytes; its quota allows 1000"));
    assertThat(quotas.admit("small", false)).isEmpty();
    assertThat(quotas.admit("large", true)).as("a withdrawal").isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1, 0", "1, 5000", "7, 0", "7, 5000"})
  void floodedLogsLeaveQueueCapacityForOthers(int floods, int payloadBytes) {
    AppendQueue queue = new AppendQueue(1_000, 1_000_000);
    for (int i = 0; i < 5_000; i++) {
      PendingAppend append = append("flood-" + i % floods, payloadBytes);
      assertThat(queue.exceedsFairShare(append) || queue.offer(append)).isTrue();
    }
    assertThat(Math.max(queue.size(), queue.bytes() / 1_000)).isGreaterThanOrEqualTo(500);

    PendingAppend quiet = append("quiet", payloadBytes);
    assertThat(!queue.exceedsFairShare(quiet) && queue.offer(quiet)).isTrue();

    queue.drain(append -> {});
    assertThat(queue.exceedsFairShare(append("flood-0", payloadBytes))).isFalse();
  }

  private static PendingAppend append(String log, int payloadBytes) {
    NewEvent.Builder event =
        NewEvent.newBuilder().setData(ByteString.copyFrom(new byte[payloadBytes]));
    return new PendingAppend(Append.newBuilder().addEvents(event).build(), 0) {
      @Override
      protected String log() {
        return log;
      }

      @Override
      protected void answered(PipelineAnswer answer) {}
    };
  }
}
