package io.varve.cli.access;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Varve;
import io.varve.testing.Checkout;
import io.varve.testing.Manual;
import io.varve.testing.NodePackages;
import io.varve.testing.Ports;
import io.varve.testing.ProgramRun;
import io.varve.testing.TypeScriptPackage;
import io.varve.testing.databases.PostgresServer;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Packs the TypeScript client as docs/typescript-client.md says, installs it in an empty folder,
 * and compiles and runs the page's examples against real nodes, secured ones too.
 */
@Tag("system")
class TypeScriptPageTest {
  private static final Path PAGE = Checkout.file("docs/typescript-client.md");
  private static final String ARCHIVE =
      "varve-client-" + System.getProperty("varve.version") + ".tgz";

  @RegisterExtension static final PostgresServer POSTGRES = new PostgresServer();
  @TempDir static Path clone;
  @TempDir Path directory;

  private static Path packed;

  @BeforeAll
  static void pack() throws IOException, InterruptedException {
    packed = TypeScriptPackage.copy(clone);
    run(clone, "sh", "-ec", snippet("typescript-pack"));
  }

  @Test
  void documentedExamplesWork() throws Exception {
    assertThat(PAGE).content().contains(ARCHIVE);
    NodePackages.add(packed.resolve(ARCHIVE).toString(), directory);
    for (String library : List.of("pg", "@types/pg", "zod")) {
      Files.createSymbolicLink(
          directory.resolve("node_modules/" + library), packed.resolve("node_modules/" + library));
    }
    assertThat(directory.resolve("node_modules/@opentelemetry"))
        .as("the examples compile and run without OpenTelemetry")
        .doesNotExist();
    // The default timeout is for a machine that is not shared with seven nodes and their tests.
    String examples =
        String.join("\n", Manual.blocks(PAGE, "ts"))
            .replace("new VarveClient({", "new VarveClient({ timeoutMs: 60_000,");
    Files.writeString(directory.resolve("page.mts"), examples);
    String compiler = packed.resolve("node_modules/.bin/tsc").toString();
    // The page has Node.js run the file, which only strips types.
    String flags =
        "--strict --erasableSyntaxOnly --verbatimModuleSyntax --module node16 --types node";
    run(directory, "sh", "-c", "\"$0\" " + flags + " page.mts", compiler);

    try (TestCluster cluster = TestCluster.whole(directory.resolve("plain"), 3);
        TestCluster other = TestCluster.whole(directory.resolve("other"), 1);
        SecuredNodes secured = new SecuredNodes(directory)) {
      other.start().awaitReady();
      cluster.start().awaitReady();
      String token = secured.administer("access create billing --rights append --prefix invoices/");
      String printed =
          run(
              directory,
              "env",
              "VARVE_TARGET=" + cluster.target(),
              "OTHER_TARGET=" + other.target(),
              "SECURED_TARGET=" + secured.nodes.addresses(),
              "VARVE_TOKEN=" + token,
              "DATABASE_URL=" + POSTGRES.createDatabase("page"),
              "node",
              "page.mjs");

      assertThat(printed)
          .matches(
              """
              20 left
              only 5 left
              NO
              owners: \\[\\{"name":"Ada"}]
              0 waiting
              account-1 is at version 1
              conditions\\[0] does not hold: account-1 is at version 1
              1790000000000000123 owes 19.90 since 1970
              1790000000000000123 paid 19.90
              PaymentTimedOut is pending
              none is pending
              bob may read
              read Opened \\{"owner":"Ada"}
              followed version 4
              sender is bank@example.org
              3 erased
              owners: \\[]
              1 changed: \\[\\{"amount":40,"name":null}]
              1 with an owner
              used by order-7
              1 erased; 0 not covered
              committed at \\d+
              Opened in tenant-a
              """);
    }
  }

  @Test
  void productionBuildOfNextJsSharesOneClientBetweenCopiesOfThePackage() throws Exception {
    Path application = Checkout.file("cli/src/test/node/next");
    NodePackages.install(application, directory);
    run(directory, "cp", "-r", application.resolve("app").toString(), ".");
    NodePackages.add(packed.resolve(ARCHIVE).toString(), directory);
    String next = "NEXT_TELEMETRY_DISABLED=1 exec node_modules/.bin/next ";
    assertThat(run(directory, "sh", "-c", next + "build")).doesNotContainIgnoringCase("warning");

    try (TestCluster cluster =
        TestCluster.whole(directory.resolve("node"), 1).start().awaitReady()) {
      String script =
          """
          (VARVE_TARGET=%s %s start --hostname 127.0.0.1 --port %s) &
          trap "kill $!" EXIT
          curl -s --retry 60 --retry-delay 1 --retry-connrefused -X POST 127.0.0.1:%3$s/seat
          """
              .formatted(cluster.target(), next, Ports.reserve());

      assertThat(run(directory, "sh", "-c", script))
          .contains(
              """
              {"isAnotherCopy":true,"versions":{"seat/1":1},"isConflict":true,"isRejection":true,\
              "stored":"{\\"price\\":19.90}"}\
              """);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nodes",
        "transactions",
        "read-models",
        "builders",
        "shares",
        "indexes",
        "field-erasures"
      })
  void integrationSuitePassesAgainstRealNodes(String subject) throws Exception {
    try (TestCluster cluster = TestCluster.whole(directory, 3)) {
      cluster.start().awaitReady();

      assertThat(
              run(
                  packed,
                  "env",
                  "DATABASE_URL=" + POSTGRES.createDatabase(subject),
                  "node",
                  "--test-reporter=tap",
                  "target/test/real-" + subject + ".js",
                  cluster.target()))
          .containsPattern("# pass [1-9]");
    }
  }

  @Test
  void clientFollowsLogMovedToAnotherClusterAndBack() throws Exception {
    try (TestCluster first = TestCluster.whole(directory.resolve("first"), 1);
        TestCluster second = TestCluster.whole(directory.resolve("second"), 1)) {
      first.start().awaitReady();
      second.start().awaitReady();

      assertThat(
              run(
                  packed,
                  "env",
                  "DATABASE_URL=" + POSTGRES.createDatabase("moves"),
                  "node",
                  "--test-reporter=tap",
                  "target/test/real-moves.js",
                  first.target(),
                  second.target(),
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  "-XX:TieredStopAtLevel=1",
                  "-cp",
                  System.getProperty("java.class.path"),
                  Varve.class.getName()))
          .containsPattern("# pass [1-9]");
    }
  }

  private static String run(Path in, String... command) throws IOException, InterruptedException {
    ProgramRun run = ProgramRun.of(in, Duration.ofMinutes(5), command);
    assertThat(run.exit()).as(run.output()).isZero();
    return run.output();
  }
}
