package io.varve.cli.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.ReservedPorts;
import io.varve.cli.demo.DemoPorts;
import io.varve.testing.Checkout;
import io.varve.testing.Elections;
import io.varve.testing.Eventually;
import io.varve.testing.Markdown;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands of {@code docs/groups.md}, typed into one shell beside a new demo. */
@Tag("system")
@Elections
class GroupsPageTest {
  @TempDir Path directory;

  @Test
  void theCommandsDoWhatThePageSays() throws Exception {
    DemoPorts ports = ReservedPorts.forDemo();
    String typed =
        String.join("", Markdown.blocks(Checkout.file("docs/groups.md"), "sh"))
            .replace(DemoPorts.defaults().httpAddress(), ports.httpAddress());
    Cli.Running demo =
        new Cli()
            .start(
                "demo",
                "--data",
                directory.resolve("data").toString(),
                "--port-base",
                Integer.toString(ports.base()));
    try {
      Eventually.holds(() -> demo.out().startsWith("ready ") || demo.result().isDone());
      String printed =
          new DocumentedCommands(directory)
              .run(
                  typed,
                  Map.of(
                      "HOME",
                      directory.toString(),
                      "no_proxy",
                      "*",
                      "VARVE_TARGET",
                      ports.clientAddresses()));
      assertThat(printed)
          .containsSubsequence(
              "mailer: created",
              "\"source\":\"order-1\"",
              "1 parked source with 1 event",
              "exit code 1: no address",
              "1 parked source resumed",
              "appended at position",
              "done before",
              "\"source\":\"order-3\"",
              "\"late\":[]",
              "mailer: deleted")
          .containsPattern("\"confirmed\":\\[\\d+]");
    } finally {
      demo.stop();
      demo.result().get(1, TimeUnit.MINUTES);
    }
  }
}
