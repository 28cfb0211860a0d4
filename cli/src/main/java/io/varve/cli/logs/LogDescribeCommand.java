package io.varve.cli.logs;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve log describe}: one log. */
@Command(
    name = "describe",
    sortOptions = false,
    description = "Print a log's head position, size and move state.",
    footer = {"", "Examples:", "  varve log describe tenant-acme"})
public final class LogDescribeCommand extends ClientCommand {
  @Parameters(paramLabel = "NAME", description = "The log.")
  private String name = "";

  public LogDescribeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    LogText.print(List.of(LogRow.require(client, name).withMoveTime(client)), output);
    return ExitCode.DONE;
  }
}
