package io.varve.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Timestamp;
import io.varve.cli.doctor.Finding.Severity;
import io.varve.proto.v1.LogMove;
import io.varve.proto.v1.MoveState;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests which unfinished log moves need an operator. */
class MoveCheckupTest {
  private static final Instant NOW = Instant.parse("2026-12-01T00:00:00Z");

  @ParameterizedTest
  @CsvSource({
    "SEALED, B, 10, OK, sealed for cluster B (10 min)",
    "SEALED, B, 11, PROBLEM, sealed for cluster B (11 min)",
    "ARRIVING, A, 11, PROBLEM, arriving from cluster A",
    "ARRIVING, '', 11, WARNING, arriving from a backup",
    "RELEASED, B, 1440, OK, released to cluster B",
    "RELEASED, B, 1441, WARNING, released to cluster B (1 d)"
  })
  void severityDependsOnStateAndAge(
      String state, String peer, int minutes, Severity severity, String seen) {
    Finding finding = MoveCheckup.of(Map.of("acme", move(state, peer, minutes)), NOW).get(0);
    assertThat(finding.severity()).isEqualTo(severity);
    assertThat(finding.seen()).startsWith("acme is " + seen);
  }

  @Test
  void manyCopiesDoNotHideAStuckMove() {
    Map<String, LogMove> moves = new TreeMap<>(Map.of("z", move("SEALED", "B", 11)));
    for (int i = 0; i < 30; i++) {
      moves.put("a" + i, move("RELEASED", "B", 2_000));
    }
    List<Finding> findings = MoveCheckup.of(moves, NOW);
    assertThat(findings.get(0).seen()).startsWith("z is sealed");
    assertThat(findings).extracting(Finding::seen).hasSize(21).endsWith("11 more unfinished moves");
  }

  private static LogMove move(String state, String peer, int minutes) {
    return LogMove.newBuilder()
        .setState(MoveState.valueOf("MOVE_STATE_" + state))
        .setPeer(peer)
        .setSince(Timestamp.newBuilder().setSeconds(NOW.getEpochSecond() - 60L * minutes))
        .build();
  }
}
