package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import org.apache.commons.compress.archivers.ArchiveEntry;
import org.apache.commons.compress.archivers.ar.ArArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the packages carry the licences and an exact copy of the manual. ManualLinksTest
 * checks that the index lists every page, and that the links in alerts and messages resolve in
 * these pages.
 */
@Tag("system")
class PackagedDocumentsTest {
  @Test
  void archiveCarriesTheDocuments() throws IOException {
    try (InputStream archive = openPackage("*.tar.gz")) {
      assertCarriesTheDocuments(files(archive, "^varve-[^/]+/"));
    }
  }

  @Test
  void debianPackageCarriesTheDocuments() throws IOException {
    try (ArArchiveInputStream deb = new ArArchiveInputStream(openPackage("*.deb"))) {
      ArchiveEntry entry;
      do {
        entry = deb.getNextEntry();
      } while (!entry.getName().equals("data.tar.gz"));
      assertCarriesTheDocuments(files(deb, "^\\./usr/share/doc/varve/"));
    }
  }

  private static void assertCarriesTheDocuments(Map<String, byte[]> files) throws IOException {
    assertThat(files.keySet())
        .contains("THIRD-PARTY.txt")
        .containsAll(matches("deploy/monitoring/alerts.yaml", "runbook: ([^#\\s]+)"));
    assertThat(Checkout.file("deploy/target/varve/THIRD-PARTY.txt"))
        .hasBinaryContent(files.get("THIRD-PARTY.txt"));
    assertThat(
            matches(
                "docs/production.md", "\\.\\./(deploy/(monitoring|compose)/\\w+\\.(yaml|json))"))
        .isNotEmpty()
        .allSatisfy(file -> assertCarries(files, file));
    assertCarries(files, "docs/README.md");
    for (String name : matches("docs/README.md", "\\]\\(([^)#]+)")) {
      String page = Path.of("docs", name).normalize().toString();
      assertCarries(files, page);
      for (String image : matches(page, "!\\[[^]]*\\]\\(([^)]+)")) {
        assertCarries(files, Path.of(page).resolveSibling(image).normalize().toString());
      }
    }
  }

  private static void assertCarries(Map<String, byte[]> files, String name) {
    assertThat(files.keySet()).contains(name);
    assertThat(Checkout.file(name)).hasBinaryContent(files.get(name));
  }

  private static List<String> matches(String file, String regex) throws IOException {
    String text = Files.readString(Checkout.file(file));
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }

  /** Reads all files but the libraries, and removes the prefix from their names. */
  private static Map<String, byte[]> files(InputStream tarGz, String prefix) throws IOException {
    Map<String, byte[]> files = new HashMap<>();
    try (TarArchiveInputStream tar = new TarArchiveInputStream(new GZIPInputStream(tarGz))) {
      for (ArchiveEntry entry = tar.getNextEntry(); entry != null; entry = tar.getNextEntry()) {
        if (!entry.getName().contains("/lib/")) {
          files.put(entry.getName().replaceFirst(prefix, ""), tar.readAllBytes());
        }
      }
    }
    return files;
  }

  private static InputStream openPackage(String glob) throws IOException {
    Path packages = Checkout.file("deploy/target/packages");
    try (DirectoryStream<Path> found = Files.newDirectoryStream(packages, glob)) {
      return Files.newInputStream(found.iterator().next());
    }
  }
}
