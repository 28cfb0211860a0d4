package io.varve.consumer;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/**
 * Gives each test a Maven repository with only those artifacts of Varve that the manual installs.
 */
abstract class WithInstalledArtifacts {
  static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();
  static final Path SERVICE_PAGE = ROOT.resolve("docs/java-service.md");

  @TempDir Path directory;

  @BeforeEach
  void installArtifacts() throws Exception {
    Path repository = repository();
    for (Pom module : installedBy(snippet("service-install").strip())) {
      install(module, repository);
    }
  }

  /** Runs a command that must succeed, with that repository, and returns its output. */
  String run(Path project, List<String> words) throws IOException, InterruptedException {
    Path printed = directory.resolve("printed");
    ProcessBuilder builder =
        new ProcessBuilder(words)
            .directory(project.toFile())
            .redirectErrorStream(true)
            .redirectOutput(printed.toFile());
    // Maven and its tests run for seconds, too short to repay the optimising compiler.
    builder
        .environment()
        .merge("JAVA_TOOL_OPTIONS", "-XX:TieredStopAtLevel=1", (given, more) -> given + " " + more);
    builder
        .environment()
        .put("MAVEN_OPTS", "-Dmaven.repo.local=" + directory.resolve("repository"));
    Process process = builder.start();
    try {
      assertThat(process.waitFor(5, TimeUnit.MINUTES)).as("%s ends", words).isTrue();
      assertThat(process.exitValue()).as(Files.readString(printed)).isZero();
      return Files.readString(printed);
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
  }

  /** JUnit's cleanup would log a warning for each symbolic link. */
  @AfterEach
  void removeLinks() throws IOException {
    try (Stream<Path> files = Files.walk(directory.resolve("repository"), 2)) {
      for (Path link : files.filter(Files::isSymbolicLink).toList()) {
        Files.delete(link);
      }
    }
  }

  /** Mirrors the local repository without Varve's artifacts, using links because it is large. */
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

  /** Returns the modules that {@code mvn -pl … -am install} builds, including dependencies. */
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
    for (int i = 0; i < installed.size(); i++) { // the list grows in the loop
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

  static void copy(Path from, Path to) throws IOException {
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
}
