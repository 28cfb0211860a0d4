package io.varve.cli.logs;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Confirmation;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.Head;
import io.varve.client.VarveClient;
import io.varve.sources.LogNames;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code varve log drop}: deletes a log permanently. */
@Command(
    name = "drop",
    sortOptions = false,
    description = {
      "Delete a log and its events permanently. Its name cannot be reused.",
      "'varve erase status' shows when the events have been purged from disk. Without"
          + " --confirm or --yes, only shows what would be dropped."
    },
    footer = {"", "Examples:", "  varve log drop tenant-acme --yes"})
public final class LogDropCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", description = "The log.")
  private String name = "";

  @Mixin private final Confirmation confirmation = new Confirmation();

  public LogDropCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    confirmation.check();
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    // The cluster refuses to drop the default log, so it needs no preview.
    if (!confirmation.isGiven() && !LogNames.isDefault(name)) {
      Confirmation.Plan plan = plan(client);
      throw CommandException.refused(
          "this would drop the log %s with its %d events, permanently. %s"
              .formatted(name, plan.position(), plan.hint()));
    }
    confirmation.verify(() -> plan(client), "the log has new events, or is another one");
    client.logs().drop(name);
    output.result(
        out -> {
          out.writeStringProperty("outcome", "dropped");
          out.writeStringProperty("log", name);
        },
        name + ": dropped");
    return ExitCode.DONE;
  }

  private Confirmation.Plan plan(VarveClient client) {
    Head head = client.log(name).head();
    return new Confirmation.Plan(head.position(), List.of(name, head.logIdentity()));
  }
}
