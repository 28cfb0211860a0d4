package io.varve.node.formation;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.slf4j.LoggerFactory;

/**
 * Clusters are founded, changed and repaired by the real formation, over models of disks, Raft and
 * the network, in virtual time. {@code -Dvarve.simulation.seed=N} repeats one run; {@code
 * -Dvarve.simulation.runs=N} plays more.
 */
@Isolated("switches logging off")
class FormationSchedulesTest {

  private static final int RUNS = Integer.getInteger("varve.simulation.runs", 100);
  private static final Logger LOG = (Logger) LoggerFactory.getLogger("io.varve");
  private static final Level LEVEL = LOG.getLevel();

  @BeforeAll
  static void beQuiet() {
    if (Long.getLong("varve.simulation.seed") == null) {
      LOG.setLevel(Level.OFF);
    }
  }

  @AfterAll
  static void speakAgain() {
    LOG.setLevel(LEVEL);
  }

  @Test
  void oneClusterComesOutWholeWhateverBreaks() {
    Long given = Long.getLong("varve.simulation.seed");
    long first = given == null ? new Random().nextInt(1 << 30) : given;
    int runs = given == null ? RUNS : 1;
    int standingStill = 0;
    for (long seed = first; seed < first + runs; seed++) {
      FormationSchedule schedule = new FormationSchedule(seed, FormationBug.NONE);
      assertThat(schedule.play())
          .as("-Dvarve.simulation.seed=%d%n%s", seed, given == null ? "" : schedule.trace())
          .isEmpty();
      standingStill += schedule.standsStill() ? 1 : 0;
    }
    assertThat(standingStill)
        .as("runs that Ratis leaves without a leader")
        .isLessThan(1 + runs / 20);
  }

  @Test
  void aSeedRepeatsARunExactly() {
    FormationSchedule one = new FormationSchedule(7, FormationBug.NONE);
    FormationSchedule other = new FormationSchedule(7, FormationBug.NONE);
    one.play();
    other.play();
    assertThat(one.trace()).hasSizeGreaterThan(10).isEqualTo(other.trace());
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void aSeededBugIsConvicted(FormationBug bug) {
    List<String> findings = new ArrayList<>();
    for (int seed = 1; findings.isEmpty() && seed <= 200; seed++) {
      findings.addAll(new FormationSchedule(seed, bug).play());
    }
    assertThat(findings).isNotEmpty();
  }
}
