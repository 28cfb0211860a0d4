package io.varve.cli.cluster;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve cluster promote}: lets a listener vote. */
@Command(
    name = "promote",
    sortOptions = false,
    description = "Promote a listener to a voter once it has caught up.",
    footer = {
      "",
      ClusterChangeCommand.REPEATABLE,
      "",
      "Example:",
      "  varve cluster promote node-4"
    })
public final class ClusterPromoteCommand extends ClusterChangeCommand {

  @Parameters(paramLabel = "ID", description = "The listener's id.")
  private String id = "";

  public ClusterPromoteCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    admin(client).promoteMember(id);
    print(output, "promoted", id);
    return ExitCode.DONE;
  }
}
