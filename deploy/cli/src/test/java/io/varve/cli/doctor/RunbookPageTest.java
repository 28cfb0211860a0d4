package io.varve.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.Markdown;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Breaks a cluster as docs/runbook.md has it, and mends it by the page's commands. */
@Timeout(180)
class RunbookPageTest {
  private static final Path PAGE = Checkout.file("docs/runbook.md");
  private static final Path DOCTOR = Path.of("src", "main", "java", "io", "varve", "cli", "doctor");

  @TempDir Path directory;

  /** The page's commands in their order; every one is run. */
  @Test
  void whatIsBrokenIsMendedByThePage() throws Exception {
    Iterator<String> steps = Markdown.blocks(PAGE, "sh").iterator();
    try (CliNodes nodes = new CliNodes(directory)) {
      nodes.startAll();
      nodes.cli().wholeCluster();
      assertThat(run(nodes, 0, steps.next(), 0)).contains("3 of 3 members vote");
      assertThat(run(nodes, 1, steps.next(), 0)).contains("it runs here");

      nodes.stop();
      assertThat(doctor(nodes)).contains("docs/runbook.md#no-node-answers");
      String start = steps.next();
      for (int node = 0; node < 3; node++) {
        run(nodes, node, start, 0);
      }
      nodes.startAll();

      nodes.stop(1);
      nodes.stop(2);
      Eventually.holds(() -> doctor(nodes).contains("docs/runbook.md#no-leader"));
      assertThat(run(nodes, 0, steps.next(), 0)).contains("n2", "n3");
      run(nodes, 2, steps.next(), 0);
      Eventually.holds(() -> doctor(nodes).contains("2 of 3 members vote: when one more fails"));

      assertThat(run(nodes, 1, steps.next(), 1)).contains("is free", "holds this node's data");

      nodes.startAll();
      assertThat(nodes.cli().run("append", "--source", "s", "--type", "T").exit()).isZero();
      run(nodes, 2, steps.next(), 0);
      nodes.startAll();
      assertThat(Path.of(nodes.data(2) + ".old")).isNotEmptyDirectory();
      Eventually.holds(() -> doctor(nodes).contains("3 of 3 members vote"));
      assertThat(nodes.cli().run("verify").exit()).isZero();

      assertThat(run(nodes, 2, steps.next(), 0)).contains("%");
      assertThat(run(nodes, 0, steps.next(), 0)).endsWith(" leads\n");
      assertThat(run(nodes, 0, steps.next(), 0)).contains("format level");
      run(nodes, 0, steps.next(), 0);
      assertThat(directory.resolve("support.zip")).isNotEmptyFile();
      assertThat(steps.hasNext()).as("a command that nobody tried").isFalse();
    }
  }

  @Test
  void everySectionThatAFindingNamesIsThere() throws IOException {
    Set<String> sections =
        Files.readAllLines(PAGE).stream()
            .filter(line -> line.startsWith("## "))
            .map(line -> line.substring(3).toLowerCase(java.util.Locale.ROOT).replace(' ', '-'))
            .collect(Collectors.toCollection(TreeSet::new));
    StringBuilder sources = new StringBuilder(Files.readString(PAGE).replace("](#", "runbook.md#"));
    try (Stream<Path> files = Files.list(DOCTOR)) {
      for (Path file : files.toList()) {
        sources.append(Files.readString(file));
      }
    }
    Set<String> named =
        Pattern.compile("runbook\\.md#([a-z-]+)")
            .matcher(sources)
            .results()
            .map((MatchResult link) -> link.group(1))
            .collect(Collectors.toCollection(TreeSet::new));

    assertThat(named).hasSizeGreaterThan(10);
    assertThat(sections).containsAll(named);
  }

  private static String doctor(CliNodes nodes) {
    return nodes.cli().run("doctor", "--deadline", "2").out();
  }

  /** Does what a block says on the machine of a node, and returns what was printed. */
  private String run(CliNodes nodes, int machine, String block, int exit) throws Exception {
    StringBuilder printed = new StringBuilder();
    for (String documented : block.lines().toList()) {
      String line =
          documented
              .replace("node-1.example:4520", nodes.address(0))
              .replace("/etc/varve/node.yaml", nodes.config(machine).toString())
              .replace("nodeId=node-", "nodeId=n")
              .replace("/var/lib/varve", nodes.data(machine).toString())
              .replace("support.zip", directory.resolve("support.zip").toString())
              .replaceFirst("^sudo (-u varve )?", "");
      if (line.equals("systemctl start varve")) {
        nodes.start(machine);
      } else if (line.equals("systemctl stop varve")) {
        nodes.stop(machine);
      } else if (line.startsWith("varve ")) {
        Cli.Result result = new Cli().run(line.substring("varve ".length()).split(" "));
        assertThat(result.exit()).as(line + ": " + result).isEqualTo(exit);
        printed.append(result.out());
      } else {
        assertThat(line).matches("(mv|df) .*");
        printed.append(shell(line));
      }
    }
    return printed.toString();
  }

  private static String shell(String line) throws IOException, InterruptedException {
    Process process = new ProcessBuilder(line.split(" ")).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
