package io.varve.cli.logs;

import io.varve.cli.command.ClientCommand;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve log list}: the logs that the caller may use. */
@Command(
    name = "list",
    sortOptions = false,
    description = "List the logs that you may use.",
    footer = {"", "Examples:", "  varve log list", "  varve log list tenant- --json"})
public final class LogListCommand extends ClientCommand {
  @Parameters(
      paramLabel = "PREFIX",
      arity = "0..1",
      description = "Only logs with this name prefix.")
  private String prefix = "";

  public LogListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    LogText.print(LogRow.list(client, prefix), output);
    return ExitCode.DONE;
  }
}
