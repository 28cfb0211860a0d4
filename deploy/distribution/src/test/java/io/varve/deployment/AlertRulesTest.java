package io.varve.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.dataformat.yaml.YAMLFactory;

/** Each alert fires when it should, and names only metrics and sections that the manual has. */
class AlertRulesTest {
  private static final Path RULES = Checkout.file("deploy/monitoring/alerts.yaml");
  private static final Path CASES = Checkout.file("deploy/monitoring/alerts.test.yaml");

  @Tag("system")
  @Test
  void alertRulesPassPromtoolTests() {
    assertThat(Programs.run(List.of("promtool", "test", "rules", CASES.toString())))
        .contains("SUCCESS");
  }

  @Test
  void everyAlertHasTestCaseAndRunbookSection() throws IOException {
    for (JsonNode rule :
        new ObjectMapper(new YAMLFactory())
            .readTree(RULES.toFile())
            .requiredAt("/groups/0/rules")) {
      assertThat(CASES).content().contains("alertname=" + rule.get("alert"));
      URI runbook = URI.create(rule.at("/annotations/runbook").asString());
      assertThat(Checkout.file(runbook.getPath()))
          .content(UTF_8)
          .containsIgnoringCase("# " + runbook.getFragment().replace('-', ' ') + "\n");
    }
  }

  @Test
  void rulesAndDashboardUseOnlyDocumentedMetrics() throws IOException {
    String manual =
        Files.readString(Checkout.file("docs/metrics.md"))
            + Files.readString(Checkout.file("docs/gateway-reference.md"));
    String used =
        Files.readString(RULES) + Files.readString(RULES.resolveSibling("dashboard.json"));
    assertThat(
            Pattern.compile("varve_\\w+")
                .matcher(used)
                .results()
                .map(name -> "`" + name.group().replace("_bucket", "") + "`"))
        .isNotEmpty()
        .allMatch(manual::contains);
  }

  @Test
  void chartHasIdenticalCopyOfRules() {
    assertThat(Checkout.file("k8s/chart/alerts.yaml"))
        .as("a chart can read only its own files: copy it anew")
        .hasSameTextualContentAs(RULES);
  }
}
