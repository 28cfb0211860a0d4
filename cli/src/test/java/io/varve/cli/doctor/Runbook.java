package io.varve.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * Runs the runbook's commands against in-process nodes.
 *
 * @param directory receives the files that the commands write
 */
record Runbook(CliNodes nodes, Path directory) {

  /** Runs a block as if on a node's machine, and returns its output. */
  String run(int machine, String block, int exit) throws Exception {
    StringBuilder printed = new StringBuilder();
    for (String documented : block.lines().toList()) {
      String line =
          documented
              .replace("node-1.example:4520", nodes.address(0))
              .replace("/etc/varve/node.yaml", nodes.config(machine).toString())
              .replace("nodeId=node-", "nodeId=n")
              .replace("/var/lib/varve", nodes.data(machine).toString())
              .replace("/mnt/rescue", directory.resolve("rescue").toString())
              .replace(" -o varve", "")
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
        assertThat(line).matches("(mv|df|install) .*");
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
