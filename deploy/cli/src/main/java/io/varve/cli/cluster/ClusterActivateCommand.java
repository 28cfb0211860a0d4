package io.varve.cli.cluster;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;

/** {@code varve cluster activate}: activates a new format level. */
@Command(
    name = "activate",
    sortOptions = false,
    description = {
      "Finish an upgrade by activating the new release's format level.",
      "",
      "Refused until every member runs the new release.",
      "This cannot be undone: older releases refuse the log afterwards."
    },
    footer = {"", ClusterChangeCommand.REPEATABLE, "", "Example:", "  varve cluster activate"})
public final class ClusterActivateCommand extends ClientCommand {

  public ClusterActivateCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) throws InterruptedException {
    int level = client.admin().activate();
    output.result(
        out -> {
          out.writeStringField("outcome", "activated");
          out.writeNumberField("formatLevel", level);
        },
        "format level " + level + " is active");
    return ExitCode.DONE;
  }
}
