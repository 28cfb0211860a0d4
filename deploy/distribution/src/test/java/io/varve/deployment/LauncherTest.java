package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.command.GlobalOptions;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Checkout;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Tests the launcher with stubs for Java and Maven that report their arguments. */
@Tag("integration")
class LauncherTest {
  @TempDir Path directory;
  private Path tree = Path.of("");
  private Path jdk = Path.of("");
  private final Map<String, String> environment = new HashMap<>();

  @BeforeEach
  void layOut() throws IOException {
    tree = Files.createDirectories(directory.resolve("a source tree"));
    Files.createDirectory(tree.resolve("deploy"));
    for (String script : List.of("varve", "deploy/build-if-stale.sh")) {
      Files.copy(Checkout.file(script), tree.resolve(script));
    }
    Files.writeString(tree.resolve("pom.xml"), "<project/>");
    Files.createDirectories(tree.resolve("node/src/main/java"));
    Files.writeString(tree.resolve("node/pom.xml"), "<project/>");
    Files.writeString(tree.resolve("node/src/main/java/A.java"), "class A {}");

    jdk = jdk("some jdk", "25.0.1");
    Path maven = Files.createDirectories(directory.resolve("maven/bin"));
    script(
        maven.resolve("mvn"),
        "echo \"$PWD: $*\" >>'" + directory + "/builds'",
        "[ ! -e '" + directory + "/broken' ] || { echo 'does not compile'; exit 1; }",
        "mkdir -p deploy/target/varve/lib");
    environment.put("JAVA_HOME", jdk.toString());
    environment.put("MAVEN_HOME", maven.getParent().toString());
  }

  @Test
  void buildsOnFirstUseAndWhenSourcesAreNewer() throws Exception {
    Run first = run("head");
    assertThat(first.exit).isZero();
    assertThat(first.err).startsWith("varve: first use, building …").hasLineCount(1);
    assertThat(builds())
        .hasSize(1)
        .allMatch(build -> build.startsWith(tree + ": -q -B "))
        // The launcher builds only what it runs: no tests, test kit or examples.
        .allMatch(build -> build.contains(" -Dmaven.test.skip=true "))
        .allMatch(build -> build.endsWith(" -pl deploy -am package"));

    assertThat(run("head").err).isEmpty();
    assertThat(builds()).hasSize(1);

    Path source = tree.resolve("node/src/main/java/A.java");
    Files.setLastModifiedTime(source, FileTime.fromMillis(System.currentTimeMillis() + 60_000));
    environment.put("VARVE_SKIP_BUILD", "1");
    assertThat(run("head").err).isEmpty();
    assertThat(builds()).hasSize(1);

    environment.remove("VARVE_SKIP_BUILD");
    assertThat(run("head").err).startsWith("varve: sources changed, building …");
    assertThat(builds()).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"cli", "cli/backup", "cli/demo", "client/java", "deploy/distribution"})
  void buildsWhenAModuleIsNewer(String module) throws Exception {
    assertThat(run("head").exit).isZero();
    Path pom = Files.createDirectories(tree.resolve(module)).resolve("pom.xml");
    Files.writeString(pom, "<project/>");
    Files.setLastModifiedTime(pom, FileTime.fromMillis(System.currentTimeMillis() + 60_000));

    assertThat(run("head").err).startsWith("varve: sources changed, building …");
  }

  @Tag("system")
  @Test
  void concurrentLaunchesBuildOnce() throws Exception {
    Programs.find("flock");
    CompletableFuture<Run> other = CompletableFuture.supplyAsync(() -> runQuietly("head"));
    Run one = run("head");

    assertThat(one.exit).isZero();
    assertThat(other.get(30, TimeUnit.SECONDS).exit).isZero();
    assertThat(builds()).hasSize(1);
  }

  @Test
  void failedBuildIsReportedAndNothingRuns() throws Exception {
    Files.writeString(directory.resolve("broken"), "");

    Run run = run("head");

    assertThat(run.exit).isEqualTo(1);
    assertThat(run.err).contains("does not compile").contains("varve: the build failed");
    assertThat(run.out).isEmpty();
  }

  @Test
  void argumentsArePassedUnchangedFromAnyDirectory() throws Exception {
    Run run = run("append", "--data", "{\"a b\": \"*\"}", "--tag", "", "$HOME");

    assertThat(run.lines())
        .containsSubsequence(
            "io.varve.cli.Varve", "append", "--data", "{\"a b\": \"*\"}", "--tag", "", "$HOME");
    assertThat(run.lines())
        .contains("-Djava.util.concurrent.ForkJoinPool.common.parallelism=4")
        .contains("-Dvarve.home=" + tree.toRealPath())
        .contains(tree.toRealPath() + "/deploy/target/varve/lib/*")
        .contains("-Djava.library.path=" + tree.toRealPath() + "/deploy/target/varve/lib/native")
        .anyMatch(flag -> flag.startsWith("-Xmx"))
        .doesNotContain("-Dvarve.terminal=true")
        // This flag would disable IPv6.
        .doesNotContain("-Djava.net.preferIPv4Stack=true")
        .contains("--enable-native-access=ALL-UNNAMED", "--sun-misc-unsafe-memory-access=allow");
    assertThat(run.exit).isZero();
  }

  /**
   * Passes the arguments through a script, since this JVM's locale may be unable to encode them.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "LC_ALL=C",
        "LC_ALL=POSIX",
        "LC_ALL= LC_CTYPE= LANG=xx_XX.UTF-8",
        "LC_ALL=C.UTF-8"
      })
  void nonAsciiArgumentsSurviveAnyLocale(String locale) throws Exception {
    printArgumentsWithARealJvm();
    script(
        directory.resolve("caller"),
        "exec env " + locale + " '" + tree + "/varve' append 'Köln/1' '🦔 ½' '?'");

    Run run = execute(directory.resolve("caller"));

    assertThat(run.lines()).containsSubsequence("append", "Köln/1", "🦔 ½", "?");
  }

  @Test
  void nonAsciiArgumentsAreRejectedWithoutUtf8Locale() throws Exception {
    Path programs = Files.createDirectories(directory.resolve("programs"));
    script(programs.resolve("locale"), "[ \"$1\" = -a ] && echo C POSIX || echo ANSI_X3.4-1968");
    String launcher = "PATH='" + programs + "':\"$PATH\" '" + tree + "/varve' append ";
    script(directory.resolve("foreign"), launcher + "Köln/1");
    script(directory.resolve("ascii"), launcher + "Koeln/1");

    Run refused = execute(directory.resolve("foreign"));

    assertThat(refused.exit).isEqualTo(2);
    assertThat(refused.err).contains("other characters than ASCII").contains("no UTF-8 locale");
    assertThat(refused.out).isEmpty();
    assertThat(execute(directory.resolve("ascii")).lines()).contains("Koeln/1");
  }

  private void printArgumentsWithARealJvm() throws IOException {
    Path program = directory.resolve("Show.java");
    Files.writeString(
        program,
        """
        class Show {
          public static void main(String[] arguments) throws Exception {
            for (String argument : arguments) {
              System.out.write((argument + "\\n").getBytes("UTF-8"));
            }
          }
        }
        """);
    script(
        jdk.resolve("bin/java"),
        "until [ \"$1\" = io.varve.cli.Varve ]; do shift || exit; done; shift",
        "exec '" + System.getProperty("java.home") + "/bin/java' '" + program + "' \"$@\"");
  }

  @Test
  void distributionNeedsNoMavenOrSourceTree() throws Exception {
    Path distribution = Files.createDirectories(directory.resolve("dist"));
    Files.copy(tree.resolve("varve"), distribution.resolve("varve"));
    Files.createDirectories(distribution.resolve("lib"));
    Path link = Files.createSymbolicLink(directory.resolve("link"), Path.of("dist/varve"));
    environment.remove("MAVEN_HOME");

    Run run = execute(link, "head");

    assertThat(run.err).isEmpty();
    assertThat(run.lines()).contains(distribution.toRealPath() + "/lib/*");
  }

  @Test
  void classCachesAreUsedOnlyWithMatchingJarsAndJavaVersion() throws Exception {
    Path lib = Files.createDirectories(tree.resolve("deploy/target/varve/lib")).toRealPath();
    Path jar = Files.writeString(lib.resolve("varve-node-1.jar"), "");
    assertThat(run("head").lines())
        .contains("-XX:SharedArchiveFile=" + lib + "/cache/java-25/commands");
    assertThat(run("node").lines()).contains("-XX:AOTCache=" + lib + "/cache/java-25/servers");

    environment.put("JAVA_HOME", jdk("newer", "26.0.1").toString());
    assertThat(run("head").out).doesNotContain("/cache/");
    assertThat(run("prepare").out).startsWith("prepared for Java 26");
    assertThat(run("node").lines()).contains("-XX:AOTCache=" + lib + "/cache/java-26/servers");

    // The jars of all builds have the same time.
    FileTime time = Files.getLastModifiedTime(jar);
    Files.setLastModifiedTime(Files.writeString(jar, "newer"), time);
    assertThat(run("head").out).doesNotContain("/cache/").contains(lib + "/*");
  }

  @Test
  void cachesThatMavenDeletedArePreparedAgainWithoutABuild() throws Exception {
    Path lib = Files.createDirectories(tree.resolve("deploy/target/varve/lib")).toRealPath();
    Files.writeString(lib.resolve("varve-node-1.jar"), "");
    run("head");
    FileTrees.delete(lib.resolve("cache"));

    Run run = run("head");

    assertThat(run.err).startsWith("varve: preparing the class caches").hasLineCount(1);
    assertThat(run.lines()).contains("-XX:SharedArchiveFile=" + lib + "/cache/java-25/commands");
    assertThat(run("head").err).isEmpty();
    assertThat(builds()).hasSize(1);
  }

  @Test
  void failedPreparationIsNotRepeatedAtEveryStart() throws Exception {
    Path attempts = directory.resolve("attempts");
    script(
        jdk.resolve("bin/java"),
        "case \"$*\" in *Training*) echo x >>'" + attempts + "'; exit 1;; esac");

    assertThat(run("head").exit).isZero();
    assertThat(run("head").exit).isZero();

    assertThat(attempts).content().hasLineCount(1);
  }

  @Test
  void userJvmFlagsOverrideDefaults() throws Exception {
    environment.put("VARVE_JAVA_OPTS", "-Xmx7g -Dx=y");

    List<String> lines = run("demo").lines();

    assertThat(lines.indexOf("-Xmx7g")).isGreaterThan(lines.indexOf("-Xmxdemom")).isPositive();
    assertThat(lines).contains("-Dx=y");
  }

  @Test
  void heapSizeAndLogLevelDependOnCommand() throws Exception {
    assertThat(run("--json", "head", "--target", "demo").lines()).contains("-Xmx256m");
    assertThat(run("demo").lines())
        .contains("-Xmxdemom")
        .noneMatch(flag -> flag.startsWith("-Dvarve.log.level"));
    assertThat(run("demo", "--play").lines()).contains("-Xmxdemom", "-Dvarve.log.level=ERROR");
    assertThat(run("dev").lines()).contains("-Xmxdevm");
    assertThat(run("node", "--config", "x").lines())
        .contains("-Xmxnodem", "-Dvarve.log.level=INFO");
    assertThat(run("gateway", "--config", "x").lines()).contains("-Xmxgatewaym");
    assertThat(run("append", "--source", "demo", "--type", "--play").lines()).contains("-Xmx256m");
    assertThat(run("token", "grant", "--name", "demo").lines()).contains("-Xmx256m");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "group consume g -- node x.js",
        "log create demo",
        "log create restore",
        "schema add gateway x.json",
        "--log node read",
        "--log=a erase --source bench"
      })
  void argumentIsNotTakenForTheCommand(String arguments) throws Exception {
    assertThat(jvmFlags(arguments)).isEqualTo(jvmFlags("head"));
  }

  @Test
  void commandIsFoundAfterEveryGlobalFlag() throws Exception {
    List<String> ofNode = jvmFlags("node");
    for (OptionSpec flag : CommandSpec.forAnnotatedObject(new GlobalOptions()).options()) {
      String arguments = flag.longestName() + " demo".repeat(flag.arity().min()) + " node";
      assertThat(jvmFlags(arguments)).as(arguments).isEqualTo(ofNode);
    }
  }

  @Test
  void logRestoreGetsTheFlagsOfRestore() throws Exception {
    assertThat(jvmFlags("log --json restore backups"))
        .isEqualTo(jvmFlags("restore backups"))
        .isNotEqualTo(jvmFlags("head"));
  }

  private List<String> jvmFlags(String arguments) throws Exception {
    List<String> lines = run(arguments.split(" ", -1)).lines();
    return lines.subList(0, lines.indexOf("io.varve.cli.Varve"));
  }

  /** macOS has a stub in /usr/bin; version managers have a directory of shims. */
  @ParameterizedTest
  @CsvSource({"usr/bin, false", "usr/bin, true", "a=manager/shims, false"})
  void javaShimIsResolvedToItsJdk(String stubs, boolean inJavaHome) throws Exception {
    Path bin = Files.createDirectories(directory.resolve(stubs));
    script(bin.resolve("javac"), "exit 1");
    script(
        bin.resolve("java"),
        "[ -z \"$JAVA_HOME\" ] || exit 1",
        "echo '    java.home = " + jdk + "' >&2",
        "echo '    java.specification.version = 25' >&2");
    script(
        directory.resolve("maven/bin/mvn"),
        "echo \"$JAVA_HOME\" >'" + directory + "/builds'",
        "mkdir -p deploy/target/varve/lib");
    environment.put("JAVA_HOME", inJavaHome ? bin.getParent().toString() : "");
    environment.put("PATH", bin + ":" + System.getenv("PATH"));

    assertThat(run("head").lines()).contains("io.varve.cli.Varve");
    assertThat(builds()).containsExactly(jdk.toString());
  }

  @Test
  void serverGetsComputedFlagsAndThenTheOperators() throws Exception {
    environment.put("VARVE_JAVA_OPTS", "-Dfor=all");
    environment.put("VARVE_SERVER_JAVA_OPTS", "-Dfor=servers");

    for (String server : List.of("node", "gateway")) {
      assertThat(jvmFlags(server))
          .containsSubsequence("-Xmx" + server + "m", "-Xmn1m", "-Dfor=all", "-Dfor=servers")
          .noneMatch(flag -> flag.endsWith("GC") || flag.contains("PreTouch"));
    }
    assertThat(jvmFlags("head")).contains("-Dfor=all").doesNotContain("-Dfor=servers");
  }

  @ParameterizedTest
  @ValueSource(strings = {"1.8.0_402", "21.0.8"})
  void outdatedJavaHomeIsIgnored(String version) throws Exception {
    environment.put("JAVA_HOME", jdk("older", version).toString());
    environment.put("PATH", jdk + "/bin:" + System.getenv("PATH"));

    Run run = run("head");

    assertThat(run.exit).isZero();
    assertThat(run.err).contains("ignoring JAVA_HOME=");
  }

  @Test
  void launcherExecsJvm() throws Exception {
    script(jdk.resolve("bin/java"), "echo $$ $PPID");
    run("head");
    script(directory.resolve("caller"), "'" + tree + "/varve' head & echo $!; wait");

    List<String> lines = execute(directory.resolve("caller")).out.lines().sorted().toList();

    // Java must have the process id that the caller started, so that signals reach it.
    assertThat(lines).hasSize(2);
    assertThat(lines.get(1)).startsWith(lines.get(0) + " ");
  }

  private Path jdk(String name, String version) throws IOException {
    Path home = Files.createDirectories(directory.resolve(name).resolve("bin")).getParent();
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
    script(
        home.resolve("bin/java"),
        "all=$*; all=${all#*JvmFlags }",
        "case \"$*\" in *'JvmFlags '*) echo \"-Xmx${all%% *}m -Xmn1m\"; exit;; esac",
        "printf '%s\\n' \"$@\"");
    script(home.resolve("bin/javac"), "exit 1");
    return home;
  }

  private static void script(Path path, String... lines) throws IOException {
    Files.writeString(path, "#!/bin/bash\n" + String.join("\n", lines) + "\n");
    assertThat(path.toFile().setExecutable(true)).isTrue();
  }

  private List<String> builds() throws IOException {
    Path builds = directory.resolve("builds");
    return Files.exists(builds) ? Files.readAllLines(builds) : List.of();
  }

  private Run run(String... arguments) throws IOException, InterruptedException {
    return execute(tree.resolve("varve"), arguments);
  }

  private Run runQuietly(String... arguments) {
    try {
      return run(arguments);
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private Run execute(Path program, String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(program.toString()));
    command.addAll(List.of(arguments));
    Path out = Files.createTempFile(directory, "out", "");
    Path err = Files.createTempFile(directory, "err", "");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(Path.of("/").toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    builder.environment().putAll(environment);
    Process process = builder.start();
    process.getOutputStream().close();
    assertThat(process.waitFor(30, TimeUnit.SECONDS)).isTrue();
    return new Run(
        process.exitValue(),
        Files.readString(out, StandardCharsets.UTF_8),
        Files.readString(err, StandardCharsets.UTF_8));
  }

  /** The launcher's exit code and output. */
  private record Run(int exit, String out, String err) {
    List<String> lines() {
      return List.of(out.split("\n", -1));
    }
  }
}
