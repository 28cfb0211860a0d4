package io.varve.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.doctor.Finding.Severity;
import io.varve.client.ClusterDescription;
import io.varve.client.ClusterDescription.Member;
import io.varve.client.ClusterDescription.Role;
import io.varve.client.internal.api.NodeReport;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReleaseCheckupTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0.4.0          | 0.4.0          | 4 | 4 | OK      | 0.4.0 (format level 4) on n1, n2
          0.4.0          | 0.1.0-SNAPSHOT | 4 | 4 | WARNING | on n2; 0.4.0 (format level 4) on n1
          0.1.0-SNAPSHOT | 0.1.0-SNAPSHOT | 3 | 3 | WARNING | 0.1.0-SNAPSHOT (format level 3) on n2;
          0.4.0          | 0.4.0          | 4 | 3 | WARNING | the active format level is still 3
          """)
  void unfinishedUpgradeIsAWarning(
      String firstVersion,
      String secondVersion,
      int secondLevel,
      int activeLevel,
      Severity severity,
      String seen) {
    SurveyedNode first = node("n1", firstVersion, 4, activeLevel);
    SurveyedNode second = node("n2", secondVersion, secondLevel, activeLevel);

    Finding finding = ReleaseCheckup.of(List.of(first, second), first.cluster());

    assertThat(finding.severity()).isEqualTo(severity);
    assertThat(finding.seen()).contains(seen);
  }

  private static SurveyedNode node(String id, String version, int level, int activeLevel) {
    Optional<UUID> founded = Optional.of(new UUID(1, 1));
    Optional<Instant> time = Optional.of(Instant.EPOCH);
    Member self =
        new Member(
            id,
            "",
            "",
            Role.FOLLOWER,
            true,
            0,
            0,
            false,
            level,
            Optional.empty(),
            Optional.empty());
    return new SurveyedNode(
        "",
        new ClusterDescription(
            founded,
            founded,
            id,
            Optional.empty(),
            1,
            List.of(self),
            List.of(),
            activeLevel,
            List.of()),
        new NodeReport(id, version, time, time, 1, "", 0, 0, 0, 0, "", List.of()),
        Optional.empty(),
        Duration.ZERO,
        Optional.empty());
  }
}
