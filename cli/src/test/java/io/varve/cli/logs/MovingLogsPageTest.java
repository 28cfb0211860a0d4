package io.varve.cli.logs;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.PageCommands;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the examples of docs/moving-logs.md. */
@Tag("integration")
class MovingLogsPageTest {
  @Test
  void logMovesToOtherClusterAndOldCopyIsDeleted(@TempDir Path directory) throws IOException {
    try (TestCluster a = TestCluster.whole(directory.resolve("a"), 1).start().awaitReady();
        TestCluster b = TestCluster.whole(directory.resolve("b"), 1).start().awaitReady()) {
      Cli cli = new Cli().with("VARVE_TARGET", a.target());
      PageCommands page = new PageCommands(directory);
      UnaryOperator<String> toB = line -> line.replace("b1:4520", b.target());
      cli.run("log", "create", "tenant-acme");
      cli.run("append", "--log=tenant-acme", "--source=invoice-1", "--type=InvoiceSent");
      String events = cli.run("read", "--log=tenant-acme").out();

      assertThat(page.run(cli, snippet("move-abort"), toB).get(1)).contains("no move is under way");
      assertThat(String.join("", page.run(cli, snippet("move-start"), toB)))
          .contains("Nothing was done", "moved at position 1");
      assertThat(page.run(cli, snippet("move-finish"), toB).get(1)).contains("copy is deleted");

      assertThat(cli.run("read", "--log=tenant-acme", "--target=" + b.target()).out())
          .contains("InvoiceSent")
          .isEqualTo(events);
      assertThat(cli.run("read", "--log=tenant-acme").err()).contains("has moved");
    }
  }
}
