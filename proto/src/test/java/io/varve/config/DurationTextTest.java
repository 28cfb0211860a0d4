package io.varve.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class DurationTextTest {

  @ParameterizedTest
  @CsvSource({
    "0d, PT0S, 0s",
    "1500ms, PT1.5S, 1500ms",
    "2000 ms, PT2S, 2s",
    "090s, PT90S, 90s",
    "5m, PT5M, 5m",
    "1440m, P1D, 1d",
    "1 h, PT1H, 1h",
    "999999999d, P999999999D, 999999999d"
  })
  void parsesAndFormatsEveryUnit(String text, Duration duration, String formatted) {
    assertThat(DurationText.parse(text)).contains(duration);
    assertThat(DurationText.format(duration)).isEqualTo(formatted);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "5", "s", "-1s", "1.5h", "1h30m", "1M", "1y", "1000000000d"})
  void rejectsMalformedText(String text) {
    assertThat(DurationText.parse(text)).isEmpty();
  }
}
