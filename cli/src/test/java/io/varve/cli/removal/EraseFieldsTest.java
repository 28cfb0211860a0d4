package io.varve.cli.removal;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.PageCommands;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EraseFieldsTest {
  @TempDir Path directory;
  private Cli cli = new Cli();

  private Cli.Result run(String words) {
    return cli.run((words + " --deadline=60").split(" ", -1));
  }

  private static NewEvent.Builder payment(String payee, String name) {
    return NewEvent.builder("account/1", "MoneySent")
        .data("{\"amount\":30,\"payee\":\"%s\",\"payeeName\":\"%s\"}".formatted(payee, name));
  }

  @Test
  void erasesFieldsOfAnImportedHistory() {
    try (TestCluster node = TestCluster.whole(directory.resolve("data"), 1).start().awaitReady()) {
      cli = cli.with("VARVE_TARGET", node.target());
      try (VarveClient client =
          VarveClient.builder().target(node.target()).deadline(Eventually.TIMEOUT).build()) {
        client.append(
            payment("person/7", "Ada")
                .tag("email:ada@example.com")
                .metadata("{\"ip\":\"192.0.2.1\"}")
                .build());
        client.append(payment("person/8", "Bob").build());
      }

      List<String> printed = new PageCommands(directory).run(cli, snippet("erasure-fields"));

      // The code depends on the log's identity.
      assertThat(printed.get(1).replaceFirst("--confirm \\S+", "--confirm 42-1f0c9a7e"))
          .isEqualToIgnoringNewLines(snippet("erasure-fields-preview"));
      assertThat(printed.get(2)).startsWith("erased fields in 1 event of 1 source: account/1");
      assertThat(run("read --source account/1 --json").out())
          .contains("{\"amount\":30,\"payee\":\"person/7\",\"payeeName\":null}", "Bob")
          .doesNotContain("Ada", "ada@");
      assertThat(run("erase --position 1 --field /payeeName").out())
          .startsWith("no selected event has these fields");
      assertThat(run("erase --source account/1 --metadata-field /ip --reason r --yes --json").out())
          .isEqualToIgnoringNewLines(snippet("cli-erase-fields-json"));
      assertThat(run("read --source account/1 --json").out())
          .contains("Bob")
          .doesNotContain("192.0.2.1");

      assertThat(run("erase --source account/1 --field payeeName").err())
          .contains("--field must be a JSON pointer");
    }
  }
}
