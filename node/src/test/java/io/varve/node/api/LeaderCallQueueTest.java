package io.varve.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.LocalNode;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderCallQueueTest {

  private static final int RUNNING_AND_QUEUED = 8 + 256;

  @Test
  void callsQueueUpToTheDocumentedLimitWhileDescribeStillAnswers(@TempDir Path directory) {
    try (LocalNode node = new LocalNode(directory)) {
      node.raft.activate();
      node.raft.hold();
      List<CompletableFuture<Rpcs.Outcome>> calls =
          IntStream.rangeClosed(0, RUNNING_AND_QUEUED)
              .mapToObj(i ->
                  Rpcs.call(
                      node.channel(),
                      ClusterServiceGrpc.getCreateLogsMethod(),
                      CreateLogsRequest.newBuilder().addNames("log-" + i).build(),
                      60_000))
              .toList();

      Eventually.holds("a refusal", () -> calls.stream().anyMatch(CompletableFuture::isDone));
      DescribeResponse described =
          ClusterServiceGrpc.newBlockingStub(node.channel())
              .describe(DescribeRequest.getDefaultInstance());
      node.raft.release();

      assertThat(described.getNodeId()).isEqualTo("n1");
      assertThat(calls)
          .map(CompletableFuture::join)
          .filteredOn(outcome -> !outcome.status().isOk())
          .map(outcome -> outcome.error().getCode())
          .containsExactly(ErrorCode.ERROR_CODE_OVERLOADED);
      assertThat(node.raft.logs().list("log-", "", 1_000)).hasSize(RUNNING_AND_QUEUED);
    }
  }
}
