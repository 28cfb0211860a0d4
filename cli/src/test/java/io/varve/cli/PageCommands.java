package io.varve.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Runs a page's blocks of {@code varve} commands in this process. Arguments must not contain
 * spaces.
 */
public final class PageCommands {
  private final Path directory;

  /**
   * Maps the page's files into {@code directory}, and its backup target to {@code backups} there.
   */
  public PageCommands(Path directory) {
    this.directory = directory;
  }

  /** Runs a block, each command of which must succeed, and returns what each printed. */
  public List<String> run(Cli cli, String block) {
    return run(cli, block, line -> line);
  }

  /** Runs a block after applying {@code adapt} to each line. */
  public List<String> run(Cli cli, String block, UnaryOperator<String> adapt) {
    List<String> printed = new ArrayList<>();
    for (String line : block.strip().split("\n", -1)) {
      Cli.Result result =
          cli.run(
              adapt
                  .apply(line)
                  .substring("varve ".length())
                  .replace("'", "")
                  .replace("acme.jsonl", directory.resolve("acme.jsonl").toString())
                  .replace("/mnt/backups/varve", directory.resolve("backups").toString())
                  .split(" "));
      assertThat(result.exit()).as("%s: %s", line, result).isZero();
      printed.add(result.out());
    }
    return printed;
  }
}
