package io.varve.gateway.pages;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.gateway.Gateway;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.identity.IdentityOptions;
import io.varve.testkit.EmbeddedVarve;
import io.varve.testkit.VarveTest;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What Chromium sends is enough for an open gateway to tell foreign pages from local ones. */
@VarveTest
@Tag("system")
class ForeignSitesBrowserTest {
  private static final String READ = "return (await fetch('/v1/events')).status;";

  @Test
  void onlyLocalPagesReadAndAppend(EmbeddedVarve varve, @TempDir Path profile) {
    Browser.require();
    try (Gateway gateway =
            Gateway.start(GatewayConfig.of(List.of(varve.target()), IdentityOptions.open()));
        Browser browser =
            Browser.open(
                profile, Browser.Look.desktop(), "--host-resolver-rules=MAP site.test 127.0.0.1")) {
      String append =
          "await fetch('%sv1/events?source=note/1&type=Written', {method: 'POST', mode: 'no-cors', body: 'text'});"
              .formatted(gateway.uri());
      long before = varve.client().head().position();

      browser.driver().get("http://site.test:" + gateway.port() + "/live");
      assertThat(browser.run(READ)).isEqualTo(403L);
      browser.run(append);
      assertThat(varve.client().head().position()).isEqualTo(before);

      browser.driver().get("http://shop.localhost:" + gateway.port() + "/live");
      assertThat(browser.run(READ)).isEqualTo(200L);
      browser.run(append);
      assertThat(varve.client().head().position()).isGreaterThan(before);
    }
  }
}
