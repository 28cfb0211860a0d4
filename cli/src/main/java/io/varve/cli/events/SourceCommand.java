package io.varve.cli.events;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.SourceState;
import io.varve.client.VarveClient;
import io.varve.client.internal.text.Printable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve source}: prints a source's version. */
@Command(
    name = "source",
    sortOptions = false,
    description = "Print a source's version and the position of its newest event.",
    footer = {"", "Example:", "  varve source account-7 --json"})
public final class SourceCommand extends EventsCommand {

  @Parameters(paramLabel = "S", description = "The event source.")
  private String source = "";

  public SourceCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    SourceState state = client.source(source);
    output.result(
        out -> {
          out.writeStringProperty("source", source);
          out.writeNumberProperty("version", state.version());
          out.writeNumberProperty("lastPosition", state.lastPosition());
          out.writeNumberProperty("head", state.head());
        },
        state.exists()
            ? Printable.line(source)
                + " is at version "
                + state.version()
                + "; its newest event is at position "
                + state.lastPosition()
            : Printable.line(source) + " does not exist (version 0)");
    return ExitCode.DONE;
  }
}
