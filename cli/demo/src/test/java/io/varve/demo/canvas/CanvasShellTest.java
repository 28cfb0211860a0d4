package io.varve.demo.canvas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.awt.image.BufferedImage;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URL;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.imageio.ImageIO;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Checks that the canvas's static files are self-contained and all cached for offline use. */
class CanvasShellTest {
  private static final Pattern LISTED = Pattern.compile("'(/[^']*)'");

  @Test
  void serviceWorkerCacheListMatchesPageFiles() throws Exception {
    String worker = text("/canvas/sw.js");
    String list = worker.substring(worker.indexOf("const SHELL"), worker.indexOf("];"));
    Set<String> kept =
        LISTED
            .matcher(list)
            .results()
            .map(found -> found.group(1))
            .collect(Collectors.toCollection(TreeSet::new));

    Set<String> needed = new TreeSet<>(Set.of("/canvas/", "/varve-local.js"));
    try (Stream<Path> files = Files.list(Path.of(resource("/canvas/sw.js").toURI()).getParent())) {
      files
          .map(file -> "/canvas/" + file.getFileName())
          .filter(file -> !file.equals("/canvas/index.html") && !file.equals("/canvas/sw.js"))
          .forEach(needed::add);
    }
    assertThat(kept).isEqualTo(needed);
    for (String path : kept) {
      assertThat(bytes(path.endsWith("/") ? path + "index.html" : path)).as(path).isNotEmpty();
    }
  }

  @Test
  void pagesHaveNoInlineCodeOrExternalResources() throws Exception {
    for (String page : new String[] {"/canvas/index.html", "/index.html"}) {
      String html = text(page);
      assertThat(html).as(page).doesNotContainPattern("<style|\\sstyle=|\\son[a-z]+=|javascript:");
      assertThat(Pattern.compile("<script(?![^>]*\\bsrc=)").matcher(html).find())
          .as(page)
          .isFalse();
      Set<String> references =
          Pattern.compile("(?:href|src)=\"([^\"#]+)")
              .matcher(html)
              .results()
              .map(found -> found.group(1))
              .collect(Collectors.toSet());
      assertThat(references).as(page).isNotEmpty().allMatch(reference -> reference.startsWith("/"));
    }
    for (String file : new String[] {"canvas.css", "../home.css"}) {
      assertThat(text("/canvas/" + file)).as(file).doesNotContain("url(", "@import");
    }
  }

  @Test
  void manifestIconsHaveDeclaredSizes() throws Exception {
    JsonNode manifest = new ObjectMapper().readTree(bytes("/canvas/manifest.webmanifest"));

    assertThat(manifest.get("scope").asString()).isEqualTo("/canvas/");
    assertThat(manifest.get("start_url").asString()).isEqualTo("/canvas/");
    Set<String> sizes = new TreeSet<>();
    for (JsonNode icon : manifest.get("icons")) {
      byte[] bytes = bytes(icon.get("src").asString());
      if (icon.get("type").asString().equals("image/png")) {
        BufferedImage image;
        try (InputStream in = resource(icon.get("src").asString()).openStream()) {
          image = Objects.requireNonNull(ImageIO.read(in), "no picture");
        }
        assertThat(image.getWidth() + "x" + image.getHeight())
            .isEqualTo(icon.get("sizes").asString());
        sizes.add(icon.get("sizes").asString() + " " + icon.get("purpose").asString());
      } else {
        assertThat(new String(bytes, UTF_8)).startsWith("<svg");
      }
    }
    // Browsers require these sizes before they offer installation.
    assertThat(sizes).contains("192x192 any", "512x512 any", "512x512 maskable");
  }

  @Test
  void everyElementIdUsedByScriptExists() throws Exception {
    String html = text("/canvas/index.html");
    Set<String> ids =
        Pattern.compile("\\bid=\"([^\"]+)\"")
            .matcher(html)
            .results()
            .map(CanvasShellTest::first)
            .collect(Collectors.toSet());
    Set<String> asked =
        Pattern.compile("(?:\\$|text)\\('([a-z-]+)'")
            .matcher(text("/canvas/canvas.js"))
            .results()
            .map(CanvasShellTest::first)
            .collect(Collectors.toSet());

    assertThat(asked).hasSizeGreaterThan(20);
    assertThat(ids).containsAll(asked);
  }

  private static String first(MatchResult found) {
    return found.group(1);
  }

  private static String text(String path) throws IOException {
    return new String(bytes(path), UTF_8);
  }

  private static byte[] bytes(String path) throws IOException {
    try (InputStream in = resource(path).openStream()) {
      return in.readAllBytes();
    }
  }

  private static URL resource(String path) {
    return Objects.requireNonNull(
        CanvasShellTest.class.getResource(
            "/io/varve/gateway/static" + URI.create(path).normalize()),
        path);
  }
}
