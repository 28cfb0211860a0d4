package io.varve.node;

import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.config.ConfigKey;
import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks the defaults that docs/limits.md repeats against the parser's keys. */
class LimitsPageTest {
  /** Matches "4 MiB (`limits.appendBytes`)" and "512 bytes (`limits.nameBytes`)". */
  private static final Pattern DEFAULT =
      Pattern.compile("([\\d,]+(?: [KMG]iB)?)(?: [a-z]+)? \\(`(\\w+\\.\\w+)`\\)");

  private final Map<String, String> defaults =
      NodeConfig.keys().stream().collect(toMap(ConfigKey::path, ConfigKey::defaultText));

  @Test
  void statedDefaultsMatchParser() throws IOException {
    assertThat(DEFAULT.matcher(page()).results())
        .isNotEmpty()
        .allSatisfy(stated ->
            assertThat(stated.group(1).replaceAll("[, ]", ""))
                .as(key(stated))
                .isEqualTo(defaults.get(key(stated))));
  }

  @Test
  void everyRequestLimitHasItsDefault() throws IOException {
    List<String> limits =
        defaults.keySet().stream().filter(key -> key.startsWith("limits.")).toList();

    assertThat(DEFAULT.matcher(page()).results().map(LimitsPageTest::key)).containsAll(limits);
  }

  private static String key(MatchResult stated) {
    return stated.group(2);
  }

  private static String page() throws IOException {
    return Files.readString(Checkout.file("docs/limits.md"));
  }
}
