package io.varve.client.localfirst;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.localfirst.LocalStatus.State;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BufferStatusTest {

  private static final LocalProblem NO_ANSWER = new LocalProblem("UNREACHABLE", "no answer");
  private static final LocalProblem FULL_DISK = new LocalProblem("STORE", "the disk is full");

  private static BufferSnapshot snapshot(long pending, int rejected, boolean caughtUp) {
    return new BufferSnapshot("buffer", Optional.empty(), pending, rejected, caughtUp);
  }

  private static GatewayConnectivity link(GatewayConnectivity.State state) {
    return new GatewayConnectivity(state, Optional.empty());
  }

  @ParameterizedTest
  @CsvSource({
    // pending, rejected, all caught up, push, pull, the state
    "0, 0, true,  UP,      UP,      ONLINE",
    "0, 0, true,  UP,      UNKNOWN, ONLINE",
    "0, 0, true,  UNKNOWN, UP,      ONLINE",
    "1, 0, true,  UP,      UP,      SYNCING",
    "0, 0, false, UP,      UP,      SYNCING",
    "0, 0, true,  UNKNOWN, UNKNOWN, OFFLINE",
    "0, 0, true,  DOWN,    UP,      OFFLINE",
    "0, 0, true,  UP,      DOWN,    OFFLINE",
    "2, 1, true,  UP,      UP,      REJECTED",
    "2, 1, false, DOWN,    DOWN,    REJECTED",
  })
  void stateIsDerivedFromQueueAndConnectivity(
      long pending,
      int rejected,
      boolean caughtUp,
      GatewayConnectivity.State push,
      GatewayConnectivity.State pull,
      State expected) {
    LocalStatus status =
        BufferStatus.of(
            snapshot(pending, rejected, caughtUp), link(push), link(pull), Optional.empty());
    assertThat(status).isEqualTo(new LocalStatus(expected, pending, rejected, Optional.empty()));
  }

  @Test
  void storeErrorTakesPrecedenceOverGatewayError() {
    BufferSnapshot snapshot = snapshot(0, 0, true);
    GatewayConnectivity down = GatewayConnectivity.down(NO_ANSWER);
    assertThat(
            BufferStatus.of(snapshot, GatewayConnectivity.UP, down, Optional.empty()).lastError())
        .contains(NO_ANSWER);
    assertThat(
            BufferStatus.of(snapshot, GatewayConnectivity.UP, down, Optional.of(FULL_DISK))
                .lastError())
        .contains(FULL_DISK);
  }
}
