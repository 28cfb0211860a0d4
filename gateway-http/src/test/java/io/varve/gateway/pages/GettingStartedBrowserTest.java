package io.varve.gateway.pages;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the browser example of docs/getting-started.md. */
@Tag("system")
class GettingStartedBrowserTest {

  @TempDir Path directory;

  @Test
  void documentedSnippetSyncsItsEvent() throws IOException {
    Browser.require();
    String snippet =
        snippet("start-browser")
            // This gateway lets clients write only to test canvases.
            .replace("'board/main'", "'canvas/t-start'");
    try (GatewaySite site = new GatewaySite(directory);
        Browser browser = Browser.open(directory.resolve("profile"), Browser.Look.desktop())) {
      browser.driver().get(site.uri().resolve("/openapi.json").toString());
      URI module = site.uri().resolve("/varve-local.js");
      browser.run(snippet.replace("import('/varve-local.js')", "import('" + module + "')"));

      browser.await(
          () -> "the title, which is " + browser.driver().getTitle(),
          () -> "1 cards, 0 not sent yet".equals(browser.driver().getTitle()));
      assertThat(site.events("canvas/t-start"))
          .singleElement()
          .satisfies(event -> assertThat(event.key()).isEqualTo("card-7"));
    }
  }
}
