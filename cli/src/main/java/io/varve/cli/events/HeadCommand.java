package io.varve.cli.events;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.Head;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve head}: the newest committed position. */
@Command(
    name = "head",
    sortOptions = false,
    description = "Print the position of the newest committed event.",
    footer = {
      "",
      "Examples:",
      "  varve head",
      "  varve head --local --target localhost:4702 --json"
    })
public final class HeadCommand extends EventsCommand {

  @Option(
      names = "--local",
      description = "Read the node's local state without consulting the leader; it may be stale.")
  private boolean local;

  public HeadCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    Head head = client.head(local ? ReadConsistency.local() : ReadConsistency.linearizable());
    output.result(
        out -> {
          out.writeNumberProperty("head", head.position());
          if (head.recorded().isPresent()) {
            out.writeStringProperty("recorded", Json.time(head.recorded().get()));
          }
          out.writeStringProperty("logIdentity", head.logIdentity().toString());
        },
        head.recorded()
            .map(recorded -> head.position() + "  recorded " + Json.time(recorded))
            .orElse("0  the log is empty"));
    return ExitCode.DONE;
  }
}
