package io.varve.cli;

import static io.varve.cli.DocumentedCommands.commandsOf;
import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.testing.Checkout;
import io.varve.testing.Elections;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs the guides' shell commands on one demo, so that no guide breaks a later one. */
@Tag("system")
@Elections
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class GuidesInOrderTest {
  @Test
  void everyCommandSucceedsAfterTheEarlierGuides(@TempDir Path directory) throws Exception {
    Files.writeString(directory.resolve("till-3.jwk"), snippet("identity-public-key"));
    String script =
        String.join(
            "\n",
            "PATH=$PWD:$PATH",
            snippet("readme-seat"),
            commandsOf("docs/getting-started.md"),
            commandsOf("docs/groups.md"),
            developmentCommands(),
            commandsOf("docs/timers.md"),
            commandsOf("docs/indexes.md"),
            commandsOf("docs/identity.md"),
            commandsOf("docs/sharing.md"),
            snippet("backup-take"),
            commandsOf("docs/logs.md"),
            commandsOf("docs/schemas.md"),
            "varve append --source sensor/audited/1 --type Measured\n".repeat(3),
            commandsOf("docs/rules.md"),
            "varve append --source customer-7 --type Registered",
            commandsOf("docs/personal-data.md"),
            snippet("backup-verify"),
            snippet("backup-prune"));

    assertThat(new DocumentedCommands(directory).runScriptBesideDemo(script.replace("/mnt/", "")))
        .containsSubsequence(
            "account-7 is at version 2",
            "no address",
            "order-9  payment  PaymentTimedOut",
            "SPRING",
            "InvoiceSent",
            "required property 'price' not found",
            "gone");
  }

  /** The commands in the tables of docs/development.md, for a group of the groups guide. */
  private static String developmentCommands() throws IOException {
    String commands =
        Pattern.compile("\\| `(\\./varve [^`]+)`")
            .matcher(Files.readString(Checkout.file("docs/development.md")))
            .results()
            .map(cell -> cell.group(1))
            .collect(Collectors.joining("\n"));
    assertThat(commands).contains("tail --from head", "group rewind");
    return commands
        .replace("NAME", "thumbnails")
        .replace("SOURCE", "photo-1")
        // Otherwise it would wait for a new event.
        .replace("tail --from head", "tail --limit 1");
  }
}
