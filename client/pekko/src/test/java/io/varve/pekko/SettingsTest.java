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

  private static VarveClient newClient(Config config, String journal) {
    return Settings.newClient(config, journal, config.getConfig(journal));
  }

  @Test
  void settingBesideThePluginsIsRefused() {
    Config config = config("varve.pekko { journal.target = \"a:1\", log = bank }");

    assertThatThrownBy(() -> newClient(config, "varve.pekko.journal"))
        .hasMessageContaining("varve.pekko.log': unknown setting");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          target = ""                        | varve.pekko.journal.target': set it to the nodes
          log = ""                           | varve.pekko.journal.log': must be 1 to 118 characters
          log = "my bank"                    | varve.pekko.journal.log': must be 1 to 118 characters
          log = _groups                      | not starting with _
          logs = other                       | varve.pekko.journal.logs': unknown setting
          tls.cafile = a                     | varve.pekko.journal.tls.cafile': unknown setting
          circuit-breaker.call-timout = 1s   | varve.pekko.journal.circuit-breaker.call-timout': unknown setting
          circuit-breaker.call-timeout = -1s | varve.pekko.journal.circuit-breaker.call-timeout': must be positive
          timeout = 0s                       | varve.pekko.journal.timeout': must be positive
          other-clusters = [{ token = a }]   | varve.pekko.journal.other-clusters.target': set it
          other-clusters = [{ log = a }]     | varve.pekko.journal.other-clusters.log': unknown setting
          """)
  void badSettingIsNamed(String setting, String message) {
    Config config = config("varve.pekko.journal { target = \"a:1\", " + setting + " }");

    assertThatThrownBy(() -> newClient(config, "varve.pekko.journal"))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining(message);
  }

  @Test
  void logNameLeavesSpaceForTheSnapshotsSuffix() {
    String longest = "a".repeat(128 - "-snapshots".length());
    String setting = "varve.pekko.journal { target = \"a:1\", log = %s }";

    try (VarveClient client =
        newClient(config(setting.formatted(longest)), "varve.pekko.journal")) {
      assertThat(client.logName()).isEqualTo(longest);
    }
    assertThatThrownBy(
            () -> newClient(config(setting.formatted(longest + "a")), "varve.pekko.journal"))
        .hasMessageContaining("1 to 118 characters");
  }

  @Test
  void snapshotsCannotShareTheEventsLog() {
    Config journal =
        config("varve.pekko.journal.snapshot-log = pekko").getConfig("varve.pekko.journal");

    assertThatThrownBy(() -> Settings.snapshotLog("varve.pekko.journal", journal))
        .hasMessageContaining("snapshot-log': must be the name of a log other than pekko");
  }

  @Test
  void snapshotStoreHasNoLogOfItsOwn() {
    String path = "varve.pekko.snapshot";
    Config config = config(path + " { snapshot-is-optional = on, log = other }");

    assertThatThrownBy(() -> Settings.checkSnapshotStore(config, path, config.getConfig(path)))
        .hasMessageContaining("varve.pekko.snapshot.log': unknown setting");
  }

  @Test
  void copyOfTheBlockHasItsOwnLog() {
    Config config =
        config(
            """
            varve.pekko.journal { target = "a:1, a:2", other-clusters = [{ target = "b:1", token = t }] }
            billing = ${varve.pekko} { journal.log = billing }
            """);

    try (VarveClient client = newClient(config, Settings.journalOf("billing.query"))) {
      assertThat(client.logName()).isEqualTo("billing");
      assertThat(client.clusters()).hasSize(2);
    }
  }

  @Test
  void pluginOutsideABlockIsRefused() {
    assertThatThrownBy(() -> Settings.journalOf("journal"))
        .hasMessageContaining("copy of the whole block");
  }
}
