package io.varve.cli;

import static io.varve.testing.Checkout.ROOT;
import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.nodes.TestCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.JavaCompiler;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of README.md, docs/getting-started.md, docs/cli.md and docs/importing.md. */
@ExtendWith(SharedCluster.class)
class DocumentationTest {
  private static final Path CLI = ROOT.resolve("docs/cli.md");
  private static final Path IMPORTING = ROOT.resolve("docs/importing.md");
  private static final Pattern OPTION = Pattern.compile("(?<![\\w-])(--[a-z][a-z0-9-]+)");

  @TempDir Path directory;

  @Test
  void readmeDemoAndTestCommandsMatchCi() throws IOException {
    String ci = Files.readString(ROOT.resolve(".ci/run"));

    assertThat(snippet("readme-demo")).isEqualTo("./varve demo --play\n");
    assertThat(snippet("readme-test")).isEqualTo("mvn -B verify\n");
    assertThat(ci)
        .contains("DEMO_COMMAND=\"./varve demo --play\"")
        .contains("TEST_COMMAND=\"mvn -B verify\"");
  }

  @Tag("system")
  @Test
  void readmeAndGettingStartedExamplesWork() throws Exception {
    DocumentedCommands commands = new DocumentedCommands(directory);
    try (TestCluster cluster = TestCluster.whole(directory.resolve("data"), 3)) {
      cluster.start().awaitReady();
      Map<String, String> environment = Map.of("VARVE_TARGET", cluster.target());

      assertThat(commands.run(snippet("readme-seat"), environment))
          .containsOnlyOnce("appended at position")
          .contains("conflict", "taken", "Ada")
          .doesNotContain("Bob");

      String printed = commands.run(snippet("start-shell"), environment);

      assertThat(printed.lines().filter(line -> line.startsWith("appended at position")))
          .hasSize(2);
      assertThat(printed.lines().filter(line -> line.contains("MoneyDeposited"))).hasSize(3);
      assertThat(printed).contains("account-7 is at version 2").contains("leader node-");

      java(snippet("start-java"), cluster.address("node-1"));

      assertThat(
              new Cli()
                  .with("VARVE_TARGET", cluster.target())
                  .run("read", "--json", "--source", "account-7", "--backward", "--limit", "1")
                  .onlyJson()
                  .get("type")
                  .asString())
          .isEqualTo("MoneyWithdrawn");
    }
  }

  @Test
  void everyOptionIsDocumentedAndEveryDocumentedOptionExists() throws IOException {
    Set<String> documented = new TreeSet<>();
    for (Matcher option = OPTION.matcher(Files.readString(CLI)); option.find(); ) {
      documented.add(option.group(1));
    }

    Set<String> existing = new TreeSet<>(options("--help"));
    for (String command : CommandNames.all()) {
      existing.addAll(options((command + " --help").split(" ")));
      assertThat(Files.readString(CLI)).contains("varve " + command);
    }

    assertThat(documented).isEqualTo(existing);
    assertThat(OPTION.matcher(Files.readString(IMPORTING)).results().map(found -> found.group(1)))
        .isSubsetOf(existing);
  }

  private static Set<String> options(String... help) {
    return Pattern.compile("(?m)^ +(?:-h, )?(--[a-z0-9-]+)")
        .matcher(new Cli().run(help).out())
        .results()
        .map(option -> option.group(1))
        .collect(Collectors.toSet());
  }

  @Test
  void documentedCsvImportProducesDocumentedEvent() throws IOException {
    String section = Files.readString(IMPORTING).split("This table:\n", 2)[1];
    Matcher example =
        Pattern.compile(
                "(?s)^\\s*?\\n((?: {4}.*?\\n)+).*?`varve import orders.csv (.*?)`.*?"
                    + "\\n {4}(\\{.*?\\})\\n")
            .matcher(section);
    assertThat(example.find()).isTrue();
    Path table = directory.resolve("orders.csv");
    Files.writeString(table, example.group(1).indent(-4));

    Cli.Result result =
        new Cli()
            .run(
                ("import --dry-run " + table + " " + example.group(2).replace("'", "")).split(" "));

    assertThat(result.err().lines())
        .containsExactly(
            "id -> source, data", "customer -> data", "amount -> data", "time -> occurred");
    assertThat(result.lines().get(0)).isEqualTo(example.group(3));
  }

  /** Compiles the snippet as the body of a method and runs it against a node. */
  private void java(String snippet, String target) throws Exception {
    assertThat(snippet).contains("\"127.0.0.1:4700\"");
    Path source =
        Files.writeString(
            directory.resolve("Snippet.java"),
            "import io.varve.client.*;\npublic class Snippet implements Runnable {\n"
                + "public void run() {\n"
                + snippet.replace("127.0.0.1:4700", target)
                + "}}\n");
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int compiled =
        compiler.run(
            null,
            null,
            new PrintStream(errors, true, StandardCharsets.UTF_8),
            "-Xlint:all",
            "-Werror",
            "-cp",
            System.getProperty("java.class.path"),
            "-d",
            directory.toString(),
            source.toString());
    assertThat(compiled).as(errors.toString(StandardCharsets.UTF_8)).isZero();
    try (URLClassLoader loader = new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
      ((Runnable) loader.loadClass("Snippet").getDeclaredConstructor().newInstance()).run();
    }
  }
}
