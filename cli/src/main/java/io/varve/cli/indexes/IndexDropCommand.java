package io.varve.cli.indexes;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve index drop}: drops a field index. */
@Command(
    name = "drop",
    sortOptions = false,
    description =
        "Drop an index. Reads and conditions that name it fail from then on; the events stay.",
    footer = {"", "Examples:", "  varve index drop coupon"})
public final class IndexDropCommand extends EventsCommand {
  @Parameters(paramLabel = "NAME", description = "Name of the index.")
  private String name = "";

  public IndexDropCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    boolean dropped = client.indexes().drop(name);
    output.result(
        out -> {
          out.writeStringProperty("outcome", dropped ? "dropped" : "unchanged");
          out.writeStringProperty("name", name);
        },
        (dropped ? "dropped the index " : "this log has no index named ") + name);
    return ExitCode.DONE;
  }
}
