package io.varve.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class DurationFlagsTest {

  @ParameterizedTest
  @CsvSource({
    "60, PT1M",
    "0.001, PT0.001S",
    ".5, PT0.5S",
    "+1e2, PT100S",
    "86400, P1D",
    "500ms, PT0.5S",
    "2 m, PT2M",
    "1d, P1D"
  })
  void deadlineTakesSecondsOrADuration(String text, Duration expected) {
    GlobalOptions options = CommandLine.populateCommand(new GlobalOptions(), "--deadline", text);

    assertThat(options.deadline()).isEqualTo(expected);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"", "-1", "NaN", "Infinity", "1e30", "36526d", "0.5d", "1D", "1000000000d"})
  void rejectsMalformedOrOutOfRangeDurations(String text) {
    assertThat(DurationFlags.parseOrSeconds(text)).isEmpty();
  }
}
