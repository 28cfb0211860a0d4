package io.varve.cli.events;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventSelection;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.SinceFlag;
import io.varve.cli.command.UsageException;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve read}: prints stored events. */
@Command(
    name = "read",
    sortOptions = false,
    description = "Print stored events: all, those of one source, or those that match a filter.",
    footer = {
      "",
      "Examples:",
      "  varve read --source account-7 --since 2h",
      "  varve read --where invoice=123",
      "  varve read --backward --limit 10",
      "  varve read --json --filter '{\"anyOf\":[{\"types\":[\"MoneyDeposited\"]}]}' --from 1001"
    })
public final class ReadCommand extends EventsCommand {

  @Mixin private EventSelection selection = new EventSelection();

  @Mixin private SinceFlag since = new SinceFlag();

  @Option(
      names = "--from",
      paramLabel = "P",
      description =
          "Start at this position. Default: the first event, or the last with --backward.")
  private @Nullable Long from;

  @Option(names = "--limit", paramLabel = "N", description = "At most this many events.")
  private @Nullable Long limit;

  @Option(names = "--backward", description = "Newest first.")
  private boolean backward;

  @Option(
      names = "--local",
      description = "Read the node's local state without consulting the leader; it may be stale.")
  private boolean local;

  public ReadCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    selection.check();
    if (from != null && from < 1) {
      throw new UsageException("--from: the first position is 1: " + from);
    }
    if (limit != null && limit < 1) {
      throw new UsageException("--limit must be 1 or more: " + limit);
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    long first = since.firstPosition(client, consistency());
    ReadOptions.Builder options = selection.read().consistency(consistency());
    if (from != null) {
      options.fromPosition(from);
    }
    if (limit != null) {
      options.limit(limit);
    }
    if (backward) {
      options.backward();
    } else if (first > (from == null ? 1 : from)) {
      options.fromPosition(first);
    }
    try (EventStream events = client.read(options.build())) {
      for (Event event : events) {
        if (backward && first > 1 && event.position() < first) {
          // A backward gap marker has the position of its low end, so it may reach past the time.
          if (event.isMissing() && startsWithGap(client, first)) {
            output.event(event);
          }
          break;
        }
        if (since.includes(event)) {
          output.event(event);
        }
        if (output.abandoned()) {
          break;
        }
      }
    }
    return ExitCode.DONE;
  }

  private boolean startsWithGap(VarveClient client, long position) {
    ReadOptions one =
        selection.read().consistency(consistency()).fromPosition(position).limit(1).build();
    try (EventStream events = client.read(one)) {
      return events.stream().anyMatch(Event::isMissing);
    }
  }

  private ReadConsistency consistency() {
    return local ? ReadConsistency.local() : ReadConsistency.linearizable();
  }
}
