package io.varve.node.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.varve.node.LocalNode;
import io.varve.node.LocalReplicator;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.StoredEvent;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class AuditLogTest {
  @TempDir Path directory;

  @ParameterizedTest
  @EnumSource(LocalReplicator.Fate.class)
  void recordCommitsOnceRegardlessOfFirstAttemptOutcome(LocalReplicator.Fate fate) {
    try (LocalNode node = new LocalNode(directory)) {
      node.raft.nextFates(fate);
      assertThat(audit(node, node.raft.reader()::head, Status.OK))
          .doesNotContain("mayHaveTakenEffect");
    }
  }

  @Test
  void callWithUnknownOutcomeIsRecordedAfterStoreReopens() {
    AtomicBoolean closed = new AtomicBoolean(true);
    try (LocalNode node = new LocalNode(directory)) {
      LongSupplier head =
          () -> {
            if (closed.getAndSet(false)) {
              throw new LogClosedException();
            }
            return node.raft.reader().head();
          };
      assertThat(audit(node, head, Status.UNAVAILABLE)).contains("\"mayHaveTakenEffect\":true");
    }
  }

  /** Audits a call, and returns its only record. */
  private static String audit(LocalNode node, LongSupplier head, Status outcome) {
    AuditLog audit = new AuditLog(node.router, head);
    audit.note("CreateLogs", CreateLogsRequest.getDefaultInstance(), outcome, "ops");
    audit.awaitWritten(Eventually.TIMEOUT);
    assertThat(node.raft.reader().head()).isOne();
    return ((StoredEvent) node.raft.reader().event(1)).data().toStringUtf8();
  }
}
