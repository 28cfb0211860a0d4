package io.varve.cli.events;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.Event;
import io.varve.client.LatestOptions;
import io.varve.client.Paged;
import io.varve.client.ReadConsistency;
import io.varve.client.VarveClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve latest}: the newest event of each of a source's keys. */
@Command(
    name = "latest",
    sortOptions = false,
    description = "Print a source's current state: the newest event of each key (last write wins).",
    footer = {
      "",
      "Keys are sorted bytewise. A key whose newest event is a tombstone is omitted.",
      "The result is current at least up to the position on its last line.",
      "Tail the source from the next position to miss no event.",
      "",
      "Examples:",
      "  varve latest canvas-3",
      "  varve latest canvas-3 --prefix cell:12: --json",
      "  varve tail --source canvas-3 --from 4711"
    })
public final class LatestCommand extends EventsCommand {

  @Parameters(paramLabel = "S", description = "The event source.")
  private String source = "";

  @Option(
      names = "--prefix",
      paramLabel = "P",
      description = "Only keys with this prefix. Default: all.")
  private String prefix = "";

  @Option(
      names = "--local",
      description = "Read the node's local state without consulting the leader; it may be stale.")
  private boolean local;

  public LatestCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    LatestOptions options =
        LatestOptions.builder(source)
            .keyPrefix(prefix)
            .consistency(local ? ReadConsistency.local() : ReadConsistency.linearizable())
            .build();
    try (Paged<Event> events = client.readLatest(options)) {
      long asOf = events.asOf();
      long keys = 0;
      for (Event event : events) {
        output.event(event);
        keys++;
        if (output.abandoned()) {
          return ExitCode.DONE;
        }
      }
      long count = keys;
      output.result(
          out -> {
            out.writeNumberProperty("keys", count);
            out.writeNumberProperty("asOf", asOf);
          },
          count + (count == 1 ? " key" : " keys") + ", as of position " + asOf);
    }
    return ExitCode.DONE;
  }
}
