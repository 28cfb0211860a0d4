package io.varve.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Follows {@code docs/java-service.md} in a folder outside of the checkout: its files, its
 * commands, and a Maven repository in which nothing of Varve is but what its first command puts
 * there. Both projects are built by one Maven, without a network.
 */
@Tag("system")
class JavaServicePageTest {

  private static final Path ROOT = Path.of("..", "..", "..").toAbsolutePath().normalize();
  private static final Path PAGE = ROOT.resolve("docs/java-service.md");
  private static final Path EXAMPLE = ROOT.resolve("docs/examples/spring-boot");

  private static final Pattern FILE =
      Pattern.compile("(?s)<!-- file: (\\S+) -->\\n```\\w+\\n(.*?)```");
  private static final Pattern COMMAND = Pattern.compile("(?s)```sh\\n(.*?)\\n```");

  @TempDir Path directory;

  @Test
  void aProjectElsewhereWorksAsThePageSays() throws Exception {
    String page = Files.readString(PAGE);
    List<String> commands = COMMAND.matcher(page).results().map(found -> found.group(1)).toList();
    assertThat(commands).hasSize(2);
    Path repository = repository();
    for (Pom module : installedBy(commands.get(0))) {
      install(module, repository);
    }
    Path projects = directory.resolve("projects");
    copy(EXAMPLE, projects.resolve("spring-boot"));
    for (Matcher file = FILE.matcher(page); file.find(); ) {
      Path written = projects.resolve(file.group(1));
      Files.createDirectories(written.getParent());
      Files.writeString(written, file.group(2));
    }
    assertThat(projects.resolve("spring-boot/pom.xml"))
        .hasSameTextualContentAs(EXAMPLE.resolve("pom.xml"));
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
          </modules>
        </project>
        """);

    for (String project : List.of("plain", "spring-boot")) {
      assertThat(dependencies(Path.of(project)))
          .as("what this build fetches for the %s project", project)
          .isEqualTo(dependencies(projects.resolve(project)));
    }

    run(projects, commands.get(1), repository);

    assertThat(projects.resolve("plain/target/surefire-reports/com.example.AccountsTest.txt"))
        .content()
        .contains("Tests run: 1, Failures: 0, Errors: 0, Skipped: 0");
    assertThat(projects.resolve("spring-boot/target/test-classes/io/varve/example/orders"))
        .isNotEmptyDirectory();
  }

  /** JUnit would warn of every one. */
  @AfterEach
  void removeLinks() throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("repository"), 2)) {
      for (Path link : files.filter(Files::isSymbolicLink).toList()) {
        Files.delete(link);
      }
    }
  }

  /** The build's repository without anything of ours: links, for it is large. */
  private Path repository() throws IOException {
    Path theirs =
        Path.of(
            System.getProperty(
                "localRepository", System.getProperty("user.home") + "/.m2/repository"));
    Path ours = Files.createDirectories(directory.resolve("repository"));
    link(theirs, ours, "io");
    link(theirs.resolve("io"), Files.createDirectory(ours.resolve("io")), "varve");
    return ours;
  }

  private static void link(Path from, Path to, String except) throws IOException {
    try (Stream<Path> entries = Files.list(from)) {
      for (Path entry : entries.toList()) {
        if (!entry.getFileName().toString().equals(except)) {
          Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
        }
      }
    }
  }

  private static List<String> dependencies(Path project) throws IOException {
    return Pom.in(project).below("dependencies", "dependency").stream()
        .map(dependency -> dependency.getTextContent().replaceAll("\\s+", " "))
        .toList();
  }

  /** The modules that {@code mvn -pl … -am install} takes: the named ones and what they need. */
  private static List<Pom> installedBy(String command) throws Exception {
    Matcher named =
        Pattern.compile("^mvn -B -Dmaven.test.skip=true -pl (\\S+) -am install$").matcher(command);
    assertThat(named.find()).as(command).isTrue();
    Map<String, Pom> modules = new LinkedHashMap<>();
    Pom root = Pom.in(ROOT);
    modules.put(root.artifact(), root);
    for (String module : root.modules()) {
      Pom pom = Pom.in(ROOT.resolve(module));
      modules.put(pom.artifact(), pom);
    }
    List<Pom> installed = new ArrayList<>(List.of(root));
    for (String module : named.group(1).split(",", -1)) {
      installed.add(modules.get(Pom.in(ROOT.resolve(module)).artifact()));
    }
    for (int i = 0; i < installed.size(); i++) { // grows meanwhile
      for (String artifact : installed.get(i).dependencies("io.varve")) {
        Pom needed = modules.get(artifact);
        if (!installed.contains(needed)) {
          installed.add(needed);
        }
      }
    }
    return installed;
  }

  private static void install(Pom module, Path repository) throws IOException {
    String name = module.artifact() + "-" + module.version();
    Path to = repository.resolve("io/varve/" + module.artifact() + "/" + module.version());
    Files.createDirectories(to);
    Files.copy(module.directory().resolve("pom.xml"), to.resolve(name + ".pom"));
    Path classes = module.directory().resolve("target/classes");
    if (!module.isPom()) {
      int made =
          ToolProvider.findFirst("jar")
              .orElseThrow()
              .run(
                  System.out,
                  System.err,
                  "--create",
                  "--no-compress",
                  "--file=" + to.resolve(name + ".jar"),
                  "-C",
                  classes.toString(),
                  ".");
      assertThat(made).isZero();
    }
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.toList()) {
        Path relative = from.relativize(file);
        if (!relative.startsWith("target")) {
          Files.createDirectories(to.resolve(relative).getParent());
          Files.copy(file, to.resolve(relative));
        }
      }
    }
  }

  /**
   * Spring Boot's parent names newer plugins than this build has fetched. The example's own tests
   * have run in this build.
   */
  private void run(Path projects, String command, Path repository)
      throws IOException, InterruptedException {
    List<String> words = new ArrayList<>(Arrays.asList(command.split(" ", -1)));
    words.addAll(List.of("-B", "-o", "-Dmaven.repo.local=" + repository));
    words.addAll(List.of("-Dtest=AccountsTest", "-Dsurefire.failIfNoSpecifiedTests=false"));
    Pom root = Pom.in(ROOT);
    for (String plugin : List.of("resources", "compiler", "surefire")) {
      String name = "maven-" + plugin + "-plugin";
      words.add("-D" + name + ".version=" + root.managedPlugin(name));
    }
    Path printed = directory.resolve("printed");
    ProcessBuilder builder =
        new ProcessBuilder(words)
            .directory(projects.toFile())
            .redirectErrorStream(true)
            .redirectOutput(printed.toFile());
    // Maven and its tests run for seconds, too short to repay the optimising compiler.
    builder
        .environment()
        .merge("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1", (given, more) -> given + " " + more);
    Process maven = builder.start();
    try {
      assertThat(maven.waitFor(5, TimeUnit.MINUTES)).as("Maven ends").isTrue();
      assertThat(maven.exitValue()).as(Files.readString(printed)).isZero();
    } finally {
      maven.descendants().forEach(ProcessHandle::destroyForcibly);
      maven.destroyForcibly();
    }
  }
}
