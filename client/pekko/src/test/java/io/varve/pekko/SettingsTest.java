package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import io.varve.client.VarveClient;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsTest {
  private static Config config(String text) {
    return ConfigFactory.load(ConfigFactory.parseString(text));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          target = ""                        | varve.pekko.target': set it to the nodes
          log = ""                           | varve.pekko.log': must not be empty
          logs = other                       | varve.pekko.logs': unknown setting
          tls.cafile = a                     | varve.pekko.tls.cafile': unknown setting
          other-clusters = [{ token = a }]   | varve.pekko.other-clusters.target': set it
          other-clusters = [{ log = a }]     | varve.pekko.other-clusters.log': unknown setting
          """)
  void badSettingIsNamed(String setting, String message) {
    Config config = config("varve.pekko { target = \"a:1\", " + setting + " }");

    assertThatThrownBy(() -> Settings.newClient(config, "varve.pekko"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(message);
  }

  @Test
  void copyOfTheBlockHasItsOwnLog() {
    Config config =
        config(
            """
            varve.pekko { target = "a:1, a:2", other-clusters = [{ target = "b:1", token = t }] }
            billing = ${varve.pekko} { log = billing }
            """);

    try (VarveClient client = Settings.newClient(config, Settings.blockOf("billing.journal"))) {
      assertThat(client.logName()).isEqualTo("billing");
      assertThat(client.clusters()).hasSize(2);
    }
  }

  @Test
  void pluginOutsideABlockIsRefused() {
    assertThatThrownBy(() -> Settings.blockOf("journal"))
        .hasMessageContaining("copy of the whole block");
  }
}
