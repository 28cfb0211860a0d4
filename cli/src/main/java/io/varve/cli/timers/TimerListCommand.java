package io.varve.cli.timers;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.Paged;
import io.varve.client.PendingTimer;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.client.internal.api.ListTimersOptions;
import io.varve.client.internal.api.TimersPage;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.TimerJson;
import io.varve.client.internal.text.Printable;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve timer list}: pending timers. */
@Command(
    name = "list",
    sortOptions = false,
    description = "List pending timers, soonest first: due time, source, name and event type.",
    footer = {"", "Examples:", "  varve timer list --source order-7"})
public final class TimerListCommand extends EventsCommand {
  @Option(names = "--source", paramLabel = "S", description = "Only this source's timers.")
  private @Nullable String source;

  public TimerListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if ("".equals(source)) {
      throw new UsageException("--source is empty");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {

    try (Paged<PendingTimer> timers =
        source == null ? client.listTimers() : client.listTimers(source)) {
      for (PendingTimer timer : timers) {
        String line =
            String.join(
                "  ",
                Json.time(timer.due()),
                timer.event().source(),
                timer.name(),
                timer.event().type());
        output.result(out -> TimerJson.writeFields(out, timer), Printable.line(line));
        if (output.abandoned()) {
          break;
        }
      }
    }
    ListTimersOptions first =
        new ListTimersOptions(source == null ? "" : source, Instant.EPOCH, 0, 1);
    if (InternalClient.of(client)
        .listTimersPageAsync(first)
        .thenApply(TimersPage::paused)
        .exceptionally(failure -> false)
        .join()) {
      output.remark("Warning: this log's timers are paused, until 'varve timer resume'.");
    }
    return ExitCode.DONE;
  }
}
