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

/** {@code varve log drop}: ends a log for good. */
@Command(
    name = "drop",
    sortOptions = false,
    description = {
      "End a log for good. Its events are gone, and its name is never used again.",
      "'varve erase status' says when they have left the disks. Without --yes, only says what would be dropped."
    },
    footer = {"", "Examples:", "  varve log drop tenant-acme --yes"})
public final class LogDropCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", description = "The log.")
  private String name = "";

  @Option(names = "--yes", description = "Do it.")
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
              + LogText.require(client, name).head()
              + " events, for good. Nothing was done: add --yes");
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
