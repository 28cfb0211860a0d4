package io.varve.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
import io.varve.testing.TypeScriptPackage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lints the project's JavaScript with {@code eslint.config.mjs} and {@code tsconfig.json}, which
 * list the exempt files. The TypeScript client has its own configuration.
 */
@Tag("lint")
class JavaScriptRulesTest {
  /** Generous, because CI runs the linters at a low priority. */
  private static final Duration LIMIT = Duration.ofMinutes(20);

  private static final Path CHECKOUT = Path.of("..").toAbsolutePath().normalize();
  private static final Path PACKAGES = Path.of("src/test/node/rules").toAbsolutePath();
  private static final String RULES = CHECKOUT.resolve("eslint.config.mjs").toString();

  @TempDir static Path directory;

  @BeforeAll
  static void install() throws IOException, InterruptedException {
    NodePackages.install(PACKAGES, directory);
  }

  @Test
  void allJavaScriptPassesEslintAndTypeCheck() throws IOException, InterruptedException {
    assertThat(outputOf(CHECKOUT, "eslint", "--max-warnings", "0", "--config", RULES, "."))
        .isEmpty();
    assertThat(outputOf(CHECKOUT, "tsc", "--project", "tsconfig.json")).isEmpty();
  }

  @Test
  void eslintDetectsSeededViolation() throws IOException, InterruptedException {
    Files.writeString(directory.resolve("wrong.mjs"), "export const a = b;\n");

    assertThat(outputOf(directory, "eslint", "--config", RULES, "wrong.mjs")).contains("no-undef");
  }

  @Test
  void minifiedLibraryIsTheSameProgram() throws Exception {
    Path built = CHECKOUT.resolve("client/local/target/varve-local.js");
    Path served =
        Path.of(getClass().getResource("/io/varve/gateway/static/varve-local.js").toURI());

    assertThat(normalized(served)).contains("openVarve").isEqualTo(normalized(built));
    assertThat(Files.size(served)).isLessThan(Files.size(built) * 3 / 4);
  }

  private String normalized(Path module) throws IOException, InterruptedException {
    return outputOf(CHECKOUT, "esbuild", "--minify-whitespace", module.toString());
  }

  /** Exemptions apply to individual files, not to their directories. */
  @Test
  void newLocalBufferModuleIsNotExemptFromEslint() throws IOException, InterruptedException {
    Path modules = Files.createDirectories(directory.resolve("client/local/src"));
    Files.writeString(modules.resolve("new.js"), "export const a = b;\n");
    Files.writeString(modules.resolve("open.js"), "export const a = b;\n");

    assertThat(outputOf(directory, "eslint", "--config", RULES, "client"))
        .contains("new.js", "no-undef")
        .doesNotContain("open.js");
  }

  /** One run shows that the linter detects the seeded violations and that the rest is clean. */
  @Test
  void typeScriptClientLintReportsOnlySeededViolations(@TempDir Path copy)
      throws IOException, InterruptedException {
    Path client = TypeScriptPackage.copy(copy);
    Files.writeString(
        client.resolve("test/wrong.ts"), "Promise.resolve(process.argv[0] == process.argv[1]);\n");

    ProgramRun lint = ProgramRun.of(client, LIMIT, "npm", "run", "--silent", "lint");

    assertThat(lint.output())
        .contains(
            "wrong.ts", "no-floating-promises", "eqeqeq", " 2 problems (2 errors, 0 warnings)");

    assertThat(unformatted(client)).isEmpty();
  }

  /** Checks the typed modules of varve-local with the TypeScript client's Prettier and settings. */
  private static String unformatted(Path client) throws IOException, InterruptedException {
    List<String> command =
        new ArrayList<>(List.of("npx", "prettier", "--list-different", "--config=package.json"));
    try (Stream<Path> files = Files.walk(CHECKOUT.resolve("client/local/src"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (Files.readString(file).startsWith("// @ts-check")) {
          command.add(file.toString());
        }
      }
    }
    assertThat(command).anyMatch(file -> file.endsWith("view.js"));
    return ProgramRun.of(client, LIMIT, command.toArray(String[]::new)).output();
  }

  @Test
  void programsThatUseTheClientPassTheirLinters(@TempDir Path copy)
      throws IOException, InterruptedException {
    Path client = TypeScriptPackage.build(copy);

    Path bank = TypeScriptPackage.copyBankExample(copy);
    for (Path example : List.of(TypeScriptPackage.copyFieldExample(copy), bank)) {
      ProgramRun lint = ProgramRun.of(example, LIMIT, "npm", "run", "lint");
      assertThat(lint.exit()).as(lint.output()).isZero();
    }

    // The benchmarks need the client's types, and Node's, which only that package has.
    assertThat(ProgramRun.of(CHECKOUT, LIMIT, "cp", "-r", "benchmarks", copy.toString()).exit())
        .isZero();
    String types = client.resolve("node_modules/@types").toString();
    assertThat(outputOf(copy, "tsc", "--project", "benchmarks", "--typeRoots", types)).isEmpty();
  }

  private String outputOf(Path in, String program, String... arguments)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(directory.resolve("node_modules/.bin").resolve(program).toString());
    command.addAll(List.of(arguments));
    return ProgramRun.of(in, LIMIT, command.toArray(String[]::new)).output();
  }
}
