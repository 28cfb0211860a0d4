package io.varve.gateway;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.NodePackages;
import io.varve.testing.ProgramRun;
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
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** Packs {@code varve-local.js} for npm, installs it in an application, and uses it there. */
@Tag("system")
class NpmPackageTest {
  private static final Path LOCAL = Checkout.file("client/local");
  private static final Path PACKAGE = LOCAL.resolve("npm");
  private static final Path SERVED =
      Path.of("target/classes/io/varve/gateway/static").toAbsolutePath();
  private static final Path TOOLS = Path.of("src/test/node/application-tools").toAbsolutePath();
  private static final ObjectMapper JSON = new ObjectMapper();

  /** A project with the package, the bundlers and TypeScript installed. */
  @TempDir static Path application;

  @BeforeAll
  static void install() throws IOException, InterruptedException {
    NodePackages.requireNode();
    NodePackages.install(TOOLS, application);
    ProgramRun pack =
        run(PACKAGE, "npm", "pack", "--silent", "--pack-destination", application.toString());
    assertThat(pack.exit()).as(pack.output()).isZero();
    String file = pack.output().lines().reduce((first, last) -> last).orElseThrow();
    NodePackages.add(application.resolve(file).toString(), application);
  }

  @Test
  void installedPackageCanBeImportedAndAppends() throws IOException, InterruptedException {
    Files.writeString(
        application.resolve("use.mjs"),
        """
        import { openVarve, fileStore } from 'varve-local';
        const varve = await openVarve({ gateway: 'http://127.0.0.1:1', store: fileStore('buffer') });
        const { clientSeq } = await varve.source('s').append({ type: 'T', key: 'k' });
        console.log('saved', clientSeq, varve.clientId.length);
        await varve.close();
        """);

    ProgramRun run = run(application, "node", "use.mjs");

    assertThat(run.exit()).as(run.output()).isZero();
    assertThat(run.output().strip()).isEqualTo("saved 1 43");
  }

  @Test
  void packageHasTheBuiltLibraryAndTheServedTypes() throws IOException, InterruptedException {
    Path installed = application.resolve("node_modules/varve-local");
    for (Path file :
        List.of(
            PACKAGE.resolveSibling("target/varve-local.js"), SERVED.resolve("varve-local.d.ts"))) {
      assertThat(installed.resolve(file.getFileName())).hasSameTextualContentAs(file);
      assertThat(PACKAGE.resolve(file.getFileName())).as("the copy that was packed").doesNotExist();
    }
  }

  /** Copies the root package into a temporary repository, because npm installs from the root. */
  @Test
  void packageInstallsFromGitRepository(@TempDir Path directory)
      throws IOException, InterruptedException {
    Path checkout = Path.of("..").toAbsolutePath().normalize();
    Path repository = Files.createDirectory(directory.resolve("repository"));
    List<Path> sources = new ArrayList<>(List.of(checkout.resolve("package.json")));
    try (Stream<Path> modules = Files.walk(LOCAL.resolve("src"))) {
      modules.filter(Files::isRegularFile).forEach(sources::add);
    }
    for (Path source : sources) {
      Path copy = repository.resolve(checkout.relativize(source).toString());
      Files.createDirectories(copy.getParent());
      Files.copy(source, copy);
    }
    for (List<String> git :
        List.of(
            List.of("git", "init", "--quiet"),
            List.of("git", "add", "."),
            List.of(
                "git",
                "-c",
                "user.name=Varve",
                "-c",
                "user.email=varve@example.com",
                "commit",
                "--quiet",
                "--message=All"))) {
      ProgramRun run = run(repository, git.toArray(String[]::new));
      assertThat(run.exit()).as(run.output()).isZero();
    }

    NodePackages.add("git+" + repository.toUri(), directory);

    ProgramRun run =
        run(
            directory,
            "node",
            "--input-type=module",
            "--eval",
            "console.log(typeof (await import('varve-local')).openVarve)");
    assertThat(run.output().strip()).isEqualTo("function");
    JsonNode packed = JSON.readTree(PACKAGE.resolve("package.json").toFile());
    JsonNode top = JSON.readTree(checkout.resolve("package.json").toFile());
    assertThat(top.get("version")).isEqualTo(packed.get("version"));
    assertThat(top.get("peerDependenciesMeta")).isEqualTo(packed.get("peerDependenciesMeta"));
    assertThat(directory.resolve("node_modules/react")).as("an optional peer").doesNotExist();
    for (JsonNode file : top.at("/exports/.~1react")) {
      assertThat(directory.resolve("node_modules/varve-local").resolve(file.asString())).exists();
    }
    assertWorksInCommonJs(directory);
  }

  @Test
  void packedPackageWorksInCommonJs() throws IOException, InterruptedException {
    assertWorksInCommonJs(application);
  }

  /** With {@code module: commonjs}, TypeScript 5 ignores a package's {@code exports}. */
  private static void assertWorksInCommonJs(Path project) throws IOException, InterruptedException {
    Files.writeString(
        project.resolve("common.ts"),
        """
        import { openVarve } from 'varve-local';
        import { useIntents } from 'varve-local/react';
        const intents: ReturnType<typeof useIntents> = [];
        console.log(typeof openVarve, intents.length);
        """);
    String tsc = application.resolve("node_modules/typescript-5/bin/tsc").toString();
    for (String module : List.of("commonjs", "nodenext")) {
      ProgramRun compiled =
          run(
              project,
              "node",
              tsc,
              "--strict",
              "--skipDefaultLibCheck",
              "--target",
              "es2022",
              "--module",
              module,
              "common.ts");
      assertThat(compiled.exit()).as(compiled.output()).isZero();
      assertThat(run(project, "node", "common.js").output()).contains("function 0");
    }
  }

  @Test
  void hooksAndDocumentedExampleWorkInReact() throws IOException, InterruptedException {
    Files.writeString(
        application.resolve("page.jsx"), snippet("local-react") + snippet("local-react-month"));
    for (String file : List.of("react.mjs", "fake-gateway.mjs")) {
      Files.copy(LOCAL.resolve("test").resolve(file), application.resolve(file));
    }
    ProgramRun built =
        run(
            application,
            "node_modules/.bin/esbuild",
            "page.jsx",
            "--jsx=automatic",
            "--outfile=page.mjs");
    assertThat(built.exit()).as(built.output()).isZero();

    ProgramRun run = run(application, "node", "--test", "--test-reporter=tap", "react.mjs");

    assertThat(run.output()).contains("\n# fail 0\n", "\n# pass 41\n");
  }

  @Test
  void esbuildWebpackAndViteBundleWithoutWarnings() throws IOException, InterruptedException {
    Files.createDirectory(application.resolve("src"));
    Files.writeString(
        application.resolve("src/index.js"),
        "import { openVarve } from 'varve-local'; openVarve().then(console.log);");
    Files.writeString(
        application.resolve("index.html"), "<script type=module src=/src/index.js></script>");

    for (List<String> bundler :
        List.of(
            List.of("esbuild", "src/index.js", "--bundle", "--format=esm", "--outfile=out/e.js"),
            List.of("webpack", "--mode", "production", "--output-path", "out"),
            List.of("vite", "build", "--outDir", "out/vite"))) {
      List<String> command = new ArrayList<>(bundler);
      command.set(0, "node_modules/.bin/" + bundler.get(0));
      ProgramRun run = run(application, command.toArray(String[]::new));

      assertThat(run.exit()).as(run.output()).isZero();
      assertThat(run.output()).doesNotContainIgnoringCase("warning");
    }
  }

  @Test
  void sampleApplicationTypeChecksInStrictMode() throws IOException, InterruptedException {
    Files.copy(LOCAL.resolve("test/types.ts"), application.resolve("types.mts"));

    ProgramRun run =
        run(
            application,
            "node",
            "node_modules/typescript/bin/tsc",
            "--noEmit",
            "--strict",
            "--exactOptionalPropertyTypes",
            "--target",
            "es2022",
            "--module",
            "nodenext",
            "--lib",
            "es2022,dom",
            "types.mts");

    assertThat(run.exit()).as(run.output()).isZero();
  }

  private static ProgramRun run(Path in, String... command)
      throws IOException, InterruptedException {
    return ProgramRun.of(in, Duration.ofMinutes(5), command);
  }
}
