package io.varve.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.faults.BuggyOrigins.Bug;
import io.varve.faults.OriginHistory.Kind;
import io.varve.faults.OriginHistory.Sending;
import io.varve.testing.processes.Attempt;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Validates the harness of {@link OriginReplaysTest} against logs with and without seeded bugs. */
class OriginCheckerTest {
  private static final int ORIGINS = 8;
  private static final int NUMBERS = 100;

  private final OriginHistory history = new OriginHistory();

  private List<String> findings(Bug bug) throws Exception {
    BuggyOrigins log = new BuggyOrigins(bug);
    List<OriginBuffer> buffers = new ArrayList<>();
    List<Callable<Boolean>> replays = new ArrayList<>();
    SplittableRandom random = new SplittableRandom(7);
    for (int i = 0; i < ORIGINS; i++) {
      OriginBuffer buffer = new OriginBuffer("client-" + i / 2, "buffer-" + i, NUMBERS);
      buffers.add(buffer);
      OriginReplayer replayer =
          new OriginReplayer(buffer, List.of(log, log), history, random.split());
      replays.add(() -> {
        replayer.replay();
        replayer.replayAll();
        return true;
      });
    }
    Parallel.all(ORIGINS, replays);
    return OriginChecker.check(history, buffers, log.log());
  }

  @Test
  void acceptsCorrectLogWithEveryKindOfBatch() throws Exception {
    assertThat(findings(Bug.NONE)).isEmpty();
    for (Kind kind : Kind.values()) {
      assertThat(history.sendings().stream().filter(sending -> sending.kind() == kind))
          .as("runs %s", kind)
          .hasSizeGreaterThan(ORIGINS);
    }
    assertThat(history.sendings().stream().map(Sending::attempt))
        .as("answers were lost")
        .hasAtLeastOneElementOfType(Attempt.Unknown.class);
  }

  @Tag("integration")
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void detectsSeededBug(Bug bug) throws Exception {
    assertThat(findings(bug)).anyMatch(finding -> finding.startsWith(bug.kind()));
  }
}
