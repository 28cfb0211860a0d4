package io.varve.gateway.pages;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the browser example of docs/getting-started.md. */
@Tag("system")
class GettingStartedBrowserTest {
  private static final Path PAGE = Path.of("..", "docs", "getting-started.md");

  @TempDir Path directory;

  @Test
  void documentedSnippetSyncsItsEvent() throws IOException {
    Browser.require();
    Matcher block = Pattern.compile("(?ms)^```js\n(.*?)^```$").matcher(Files.readString(PAGE));
    assertThat(block.find()).isTrue();
    String snippet =
        block
            .group(1)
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
