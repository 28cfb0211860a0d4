package io.varve.node.purge;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import io.grpc.StatusRuntimeException;
import io.varve.node.pipeline.LogQuota;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.Rule;
import io.varve.proto.v1.SetRuleRequest;
import io.varve.proto.v1.TrimRequest;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A log that is over its quota takes appends again once enough of its events are gone. */
@Tag("integration")
class QuotaCompactionTest extends WithClusterApi {
  private static final long QUOTA = 400_000;

  private LogQuota quota = new LogQuota(0, QUOTA);

  private void start(int nodes) {
    cluster =
        TestCluster.whole(directory, nodes, config -> config.pipelineBuilder().logQuota(quota));
    cluster.withFastClock().start().awaitReady();
  }

  /** Creates logs whose first event exceeds the quota, and is in a table on every member. */
  private void fill(List<String> logs) {
    admin().createLogs(CreateLogsRequest.newBuilder().addAllNames(logs).build());
    // Rules expire no event that is under a minute old.
    Append.Builder old =
        Append.newBuilder()
            .addEvents(TestCluster.event("files", 600_000))
            .addEvents(TestCluster.event("files", 1))
            .setRecorded(Timestamp.newBuilder().setSeconds(Instant.now().getEpochSecond() - 3_600));
    logs.forEach(log -> append(log, old));
    for (String id : cluster.running()) {
      cluster.node(id).readBarrier().join();
      cluster.node(id).store().core().flush();
    }
  }

  private boolean accepts(String log) {
    try {
      return append(log, TestCluster.event("notes", 1)) > 0;
    } catch (StatusRuntimeException e) {
      assertThat(e).hasMessageContaining("its quota allows");
      return false;
    }
  }

  private void trim(String log) {
    admin().trim(TrimRequest.newBuilder().setLog(log).setSource("files").setUpToVersion(1).build());
  }

  @Test
  void trimErasureAndRuleFreeTheQuotaOnEveryMember() {
    start(3);
    fill(List.of("trimmed", "erased", "ruled", "untouched"));
    Eventually.holds(() -> !accepts("untouched"));

    trim("trimmed");
    awaitFreed("trimmed");
    erase("erased", List.of(1L));
    awaitFreed("erased");
    admin()
        .setRule(
            SetRuleRequest.newBuilder()
                .setLog("ruled")
                .setRule(Rule.newBuilder().setPrefix("files").setMaxCount(1))
                .build());
    awaitFreed("ruled");

    assertThat(accepts("untouched")).isFalse();
  }

  @Test
  void eventsTrimmedBeforeARestartDoNotCount() {
    quota = LogQuota.NONE;
    start(1);
    fill(List.of("tenant"));
    trim("tenant");
    cluster.stop();

    quota = new LogQuota(0, QUOTA);
    cluster.start().awaitReady();

    awaitFreed("tenant");
  }

  private void awaitFreed(String log) {
    for (String id : cluster.running()) {
      Eventually.value(() -> cluster.node(id).bytesOf(log), bytes -> bytes < QUOTA);
    }
    Eventually.holds(log + " to accept appends", () -> accepts(log));
  }
}
