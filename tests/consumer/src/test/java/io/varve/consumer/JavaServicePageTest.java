package io.varve.consumer;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Follows {@code docs/java-service.md} and the Spring Boot guide outside the checkout, with only
 * the Varve artifacts that the former's first command installs. One offline Maven run builds all
 * projects.
 */
@Tag("system")
class JavaServicePageTest extends WithInstalledArtifacts {

  private static final Path EXAMPLE = ROOT.resolve("docs/examples/spring-boot");

  private static final Pattern FILE =
      Pattern.compile("(?s)<!-- file: (\\S+) -->\\n```\\w+\\n(.*?)```");

  @Test
  void documentedProjectsBuildOutsideCheckout() throws Exception {
    String page =
        Files.readString(SERVICE_PAGE) + Files.readString(ROOT.resolve("docs/spring-boot.md"));
    Path projects = directory.resolve("projects");
    copy(EXAMPLE, projects.resolve("spring-boot"));
    for (Matcher file = FILE.matcher(page); file.find(); ) {
      Path written = projects.resolve(file.group(1));
      Files.createDirectories(written.getParent());
      Files.writeString(written, file.group(2));
    }
    // Modules of one build need different names.
    Files.writeString(
        projects.resolve("accounts/pom.xml"),
        Files.readString(EXAMPLE.resolve("pom.xml")).replace(">orders<", ">guide<"));
    Files.writeString(
        projects.resolve("pom.xml"),
        """
        <project xmlns="http://maven.apache.org/POM/4.0.0">
          <modelVersion>4.0.0</modelVersion>
          <groupId>com.example</groupId>
          <artifactId>both</artifactId>
          <version>1</version>
          <packaging>pom</packaging>
          <modules>
            <module>plain</module>
            <module>spring-boot</module>
            <module>accounts</module>
          </modules>
        </project>
        """);

    for (String project : List.of("plain", "spring-boot")) {
      assertThat(dependencies(Path.of(project)))
          .as("what this build fetches for the %s project", project)
          .isEqualTo(dependencies(projects.resolve(project)));
    }

    runOffline(projects, snippet("service-test").strip());

    assertThat(projects.resolve("plain/target/surefire-reports/com.example.AccountsTest.txt"))
        .content()
        .contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
    assertThat(
            projects.resolve(
                "accounts/target/surefire-reports/com.example.accounts.AccountsApplicationTest.txt"))
        .content()
        .contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
    assertThat(projects.resolve("spring-boot/target/test-classes/io/varve/example/orders"))
        .isNotEmptyDirectory();
  }

  private static List<String> dependencies(Path project) throws IOException {
    return Pom.in(project).below("dependencies", "dependency").stream()
        .map(dependency -> dependency.getTextContent().replaceAll("\\s+", " "))
        .toList();
  }

  /**
   * Spring Boot's parent names newer plugins than this build has fetched. The example's own tests
   * have run in this build.
   */
  private void runOffline(Path projects, String command) throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(Arrays.asList(command.split(" ", -1)));
    words.addAll(List.of("-B", "-o"));
    words.addAll(List.of("-Dtest=Accounts*Test", "-Dsurefire.failIfNoSpecifiedTests=false"));
    Pom root = Pom.in(ROOT);
    for (String plugin : List.of("resources", "compiler", "surefire")) {
      String name = "maven-" + plugin + "-plugin";
      words.add("-D" + name + ".version=" + root.managedPlugin(name));
    }
    run(projects, words);
  }
}
