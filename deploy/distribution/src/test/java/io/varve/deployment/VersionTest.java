package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import io.varve.testing.Releases;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Everything that Varve ships has the version of the root {@code pom.xml}. */
class VersionTest {
  private static final String VERSION = System.getProperty("varve.version");

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      textBlock =
          """
          package.json;                           "version": "(.*)"
          client/local/npm/package.json;          "version": "(.*)"
          client/typescript/package.json;         "version": "(.*)"
          client/typescript/package-lock.json;    client",\\s+"version": "(.*)"
          client/python/pyproject.toml;           (?m)^version = "(.*)"
          k8s/chart/Chart.yaml;                   (?m)^version: (.*)
          k8s/chart/Chart.yaml;                   appVersion: "(.*)"
          deploy/Dockerfile;                      image.version="(.*)"
          deploy/distribution/src/assembly/THIRD-PARTY.txt; (?:for Varve |varve-grpc-netty-|varve-mvstore-)([\\d.]*\\d)
          docs/examples/field/package-lock.json;  varve-\\w+",\\s+"version": "(.*)"
          docs/examples/bank-express/package-lock.json; varve-client",\\s+"version": "(.*)"
          docs/examples/spring-boot/pom.xml;      varve-bom</artifactId>\\s+<version>(.*)<
          docs/examples/bank/pom.xml;             varve-bom</artifactId>\\s+<version>(.*)<
          docs/examples/bank-kotlin/pom.xml;      varve-bom</artifactId>\\s+<version>(.*)<
          docs/java-service.md;                   (?:Version |varve-bom\\D{1,40})(\\d[\\w.-]+)
          docs/kafka-connect.md;                  varve-kafka-connect-(.*).zip
          docs/pekko.md;                          varve-pekko:([^`]*)
          docs/theatre.md;                        varve-client-(.*).tgz
          docs/typescript-client.md;              varve-client-(.*).tgz
          docs/upgrade.md;                        (\\S+) . this version
          """)
  void fileHasTheProjectsVersion(String file, String pattern) throws IOException {
    String text = Files.readString(Checkout.file(file));

    assertThat(Pattern.compile(pattern).matcher(text).results().map(match -> match.group(1)))
        .as(file)
        .containsOnly(VERSION);
  }

  @Test
  void debianPackageHasTheProjectsVersion() {
    assertThat(Checkout.file("deploy/target/packages-parts/debian/control"))
        .content()
        .contains("\nVersion: " + VERSION.replace('-', '~') + "\n");
  }

  @Test
  void upgradePageListsEveryRelease() throws IOException {
    for (Path set : Releases.dataSets()) {
      assertThat(Checkout.file("docs/upgrade.md"))
          .content()
          .contains("| `" + set.getFileName() + "` |");
    }
  }

  @Test
  void previousReleaseIsTheNewestWithADataSet() {
    assertThat(Releases.newestDataSet()).hasFileName(Releases.previousCommit());
  }

  @Test
  void changelogStartsWithThisVersion() throws IOException {
    assertThat(Files.readAllLines(Checkout.file("CHANGELOG.md")))
        .filteredOn(line -> line.startsWith("## "))
        .startsWith("## " + VERSION);
  }

  @Test
  void distributionPrintsVersionAndCommit() {
    String launcher = Checkout.file("deploy/target/varve/varve").toString();

    assertVersionAndCommit(Programs.run(List.of(launcher, "--version")));
  }

  static void assertVersionAndCommit(String output) {
    String commit = Files.exists(Checkout.file(".git")) ? " \\([0-9a-f]{7,}(-dirty)?\\)" : "";
    assertThat(output).matches(Pattern.quote("varve " + VERSION) + commit + "\n");
  }
}
