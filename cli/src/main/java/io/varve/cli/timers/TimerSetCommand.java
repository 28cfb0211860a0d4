package io.varve.cli.timers;

import io.varve.cli.command.Console;
import io.varve.cli.command.DurationFlags;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.TimeFlags;
import io.varve.cli.command.UsageException;
import io.varve.cli.events.AppendCommand;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.NewEvent;
import io.varve.client.Timer;
import io.varve.client.internal.json.Json;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code varve timer set}: sets a timer, with the event flags and conditions of an append. */
@Command(
    name = "set",
    sortOptions = false,
    description = "Set or replace a timer, which appends one event when it is due.",
    footer = {
      "",
      "Examples:",
      "  varve timer set payment --source order-7 --type PaymentTimedOut --in 15m",
      "  varve timer set renewal --source plan-7 --type RenewalDue --at 2027-03-01T00:00:00Z"
    })
public final class TimerSetCommand extends AppendCommand {
  @Parameters(paramLabel = "NAME", description = "The timer's name within its source.")
  private String name = "";

  @Option(names = "--at", paramLabel = "TIME", description = "When it is due, in RFC 3339.")
  private @Nullable String at;

  @Option(
      names = "--in",
      paramLabel = "DELAY",
      description = "How long from now it is due, such as 15m.")
  private @Nullable String in;

  public TimerSetCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    super.check();
    var _ = timer("");
  }

  private Timer timer(Object event) {
    if (in != null && at == null) {
      return Timer.after(DurationFlags.parse("--in", in), name, event);
    }
    if (in != null || at == null) {
      throw new UsageException("give either --at or --in");
    }
    return Timer.at(TimeFlags.parse("--at", at), name, event);
  }

  @Override
  protected AppendRequest.Builder request(NewEvent event) {
    return AppendRequest.builder().timer(timer(event));
  }

  @Override
  protected String text(AppendResult result) {
    if (result instanceof AppendResult.Appended appended && !appended.doneBefore()) {
      Timer timer = timer("");
      return "the timer "
          + name
          + " is due at "
          + Json.time(
              timer.at().orElseGet(() -> appended.recorded().plus(timer.delay().orElseThrow())));
    }
    return super.text(result);
  }
}
