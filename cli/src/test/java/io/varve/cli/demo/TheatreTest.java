package io.varve.cli.demo;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.HttpStatus;
import io.varve.cli.ReservedPorts;
import io.varve.demo.DemoPorts;
import io.varve.testing.Checkout;
import io.varve.testing.Elections;
import io.varve.testing.Eventually;
import io.varve.testing.NodePackages;
import io.varve.testing.Ports;
import io.varve.testing.ProgramRun;
import io.varve.testing.Programs;
import io.varve.testing.TypeScriptPackage;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The demo's theatre, and the one that {@code docs/theatre.md} builds, in real browsers. */
@Tag("system")
@Elections
class TheatreTest {
  private static final Path PAGE = Checkout.file("docs/theatre.md");

  @TempDir Path directory;
  @TempDir Path browsers;

  private final DemoPorts ports = ReservedPorts.forDemo();
  private final Cli cli = new Cli().with("VARVE_TARGET", ports.clientAddresses());
  private final List<Process> started = new ArrayList<>();
  private Cli.Running demo = cli.new Running();

  @BeforeEach
  void start() throws Exception {
    NodePackages.install(Checkout.file("cli/demo/src/test/node/firefox"), browsers);
    demo =
        cli.start(
            "demo",
            "--data",
            directory.resolve("data").toString(),
            "--port-base",
            "" + ports.base());
    Eventually.holds(() -> demo.out().startsWith("ready ") || demo.result().isDone());
  }

  @AfterEach
  void stop() throws Exception {
    started.forEach(process -> process.destroyForcibly().onExit().join());
    demo.stop();
    demo.result().get(1, TimeUnit.MINUTES);
  }

  @Test
  void chromiumAndFirefoxTakeTheSameSeatOffline() throws Exception {
    Path screenshots = Files.createDirectories(Path.of("target", "screenshots")).toAbsolutePath();

    List<String> held =
        visit(
            "theatre.mjs",
            Programs.find("firefox-esr").toString(),
            "" + ports.httpPort(),
            screenshots.toString());

    assertThat(held).hasSize(6).endsWith("an erased visitor is gone from both pages");
    Eventually.holds("the name is erased", () -> !contentOf("theatre-lantern").contains("Grace"));
    assertThat(contentOf("theatre-lantern")).contains("Ada", "_varve/Erased");
    assertThat(contentOf("theatre-orchard")).contains("SeatTaken").doesNotContain("Ada");
  }

  @Test
  void tutorialBuildsWorkingApplicationFromEmptyFolder(@TempDir Path clone) throws Exception {
    Path client = TypeScriptPackage.copy(clone);
    assertThat(ProgramRun.of(client, Duration.ofMinutes(5), "npm", "pack").exit()).isZero();
    DocumentedCommands shell = new DocumentedCommands(clone);
    Path folder = Files.createDirectory(directory.resolve("folder"));
    Map<String, String> environment =
        Map.of(
            "CLONE",
            clone.toString(),
            "no_proxy",
            "127.0.0.1",
            "VARVE_TARGET",
            ports.clientAddresses());
    shell.run(
        "cd " + folder + "\n" + withTestPorts(snippet("theatre-project") + snippet("theatre-log")),
        environment);
    Files.writeString(folder.resolve("service.mjs"), withTestPorts(snippet("theatre-service")));
    Files.writeString(folder.resolve("public/index.html"), withTestPorts(snippet("theatre-page")));
    Files.writeString(folder.resolve("public/app.js"), withTestPorts(snippet("theatre-script")));
    Files.writeString(folder.resolve("public/sw.js"), withTestPorts(snippet("theatre-worker")));
    int port = Ports.awaitFree(Ports.reserve()).getPort();
    launch(folder, "node service.mjs", "");
    launch(folder, "python3 -m http.server --bind 127.0.0.1 --directory public ", "" + port);
    Eventually.holds(() -> HttpStatus.of("http://127.0.0.1:" + port + "/") == 200);

    List<String> held = visit("own-theatre.mjs", "" + port);

    assertThat(held).hasSize(5).contains("a returned seat is free");
    assertThat(contentOf("my-theatre")).contains("SeatTaken");
    shell.run(
        "CLIENT=" + held.get(4) + "\n" + withTestPorts(snippet("theatre-erase")), environment);
    assertThat(contentOf("my-theatre")).doesNotContain("SeatTaken", "LeaveWanted");
  }

  @Test
  void typeScriptIntentSuitePassesAgainstDemo(@TempDir Path clone) throws Exception {
    Path local = Checkout.file("client/local/target/varve-local.js");
    Path script = TypeScriptPackage.build(clone).resolve("target/test/real-intents.js");

    assertThat(
            Programs.run(
                List.of(
                    "node",
                    "--test-reporter=tap",
                    script.toString(),
                    ports.clientAddresses(),
                    "http://" + ports.httpAddress(),
                    Files.copy(local, clone.resolve("varve-local.mjs")).toString())))
        .contains("# pass 4");
  }

  private String withTestPorts(String block) {
    DemoPorts usual = DemoPorts.defaults();
    return block
        .replace(usual.httpAddress(), ports.httpAddress())
        .replace(usual.clientAddress(0), ports.clientAddress(0));
  }

  private void launch(Path in, String documented, String rest) throws IOException {
    assertThat(PAGE).content().contains(documented);
    started.add(
        new ProcessBuilder((documented + rest).split(" ", -1))
            .directory(in.toFile())
            .redirectErrorStream(true)
            .redirectOutput(Redirect.appendTo(Path.of("target", "theatre.log").toFile()))
            .start());
  }

  /** Runs a script of {@code src/test/node} with Chromium, and returns its lines. */
  private List<String> visit(String script, String... arguments) throws Exception {
    for (String file : List.of("visitor.mjs", script)) {
      Files.copy(Path.of("src/test/node", file), browsers.resolve(file));
    }
    List<String> command =
        new ArrayList<>(List.of("node", script, Programs.find("chromium").toString()));
    command.addAll(List.of(arguments));
    ProgramRun run = ProgramRun.of(browsers, Duration.ofMinutes(8), command.toArray(String[]::new));
    assertThat(run.exit()).as(run.output()).isZero();
    return run.output().lines().toList();
  }

  private String contentOf(String log) {
    Cli.Result read = cli.run("read", "--log", log, "--json");
    assertThat(read.exit()).as(read.err()).isZero();
    return read.out();
  }
}
