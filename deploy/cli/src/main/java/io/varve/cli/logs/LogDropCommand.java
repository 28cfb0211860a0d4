package io.varve.cli.logs;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve log drop}: deletes a log permanently. */
@Command(
    name = "drop",
    sortOptions = false,
    description = {
      "Delete a log and its events permanently. Its name cannot be reused.",
      "'varve erase status' shows when the events have been purged from disk. Without"
          + " --yes, only shows what would be dropped."
    },
    footer = {"", "Examples:", "  varve log drop tenant-acme --yes"})
public final class LogDropCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", description = "The log.")
  private String name = "";

  @Option(names = "--yes", description = "Apply the change instead of previewing it.")
  private boolean yes;

  public LogDropCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    if (!yes) {
      throw CommandException.refused(
          "this would drop the log "
              + name
              + " with its "
              + client.log(name).head().position()
              + " events, permanently. Nothing was done: add --yes");
    }
    client.logs().drop(name);
    output.result(
        out -> {
          out.writeStringField("outcome", "dropped");
          out.writeStringField("log", name);
        },
        name + ": dropped");
    return ExitCode.DONE;
  }
}
