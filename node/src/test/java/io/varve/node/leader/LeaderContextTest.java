package io.varve.node.leader;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.node.LocalReplicator;
import io.varve.proto.features.Capability;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.core.StoreCore;
import java.nio.file.Path;
import java.time.InstantSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LeaderContextTest {
  @Test
  void firstLeaderAsksForARetryUntilTheClusterHasALevel(
      @TempDir Path founded, @TempDir Path empty) {
    try (LocalReplicator raft = new LocalReplicator(founded, 1_000);
        StoreCore core = StoreCore.open(empty, StoreOptions.defaults())) {
      LeaderContext before = new LeaderContext(raft, core.logs(), InstantSource.system());
      LeaderContext after = new LeaderContext(raft, raft.logs(), InstantSource.system());

      assertThatThrownBy(() -> before.requireLevel(Capability.LOGS))
          .hasMessageStartingWith("UNAVAILABLE");
      assertThatThrownBy(() -> after.requireLevel(Capability.LOGS))
          .hasMessageContaining("the cluster is at 1");
    }
  }
}
