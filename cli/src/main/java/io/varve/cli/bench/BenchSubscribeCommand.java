package io.varve.cli.bench;

import io.varve.cli.bench.load.LoadResult;
import io.varve.cli.bench.load.SubscribeBench;
import io.varve.cli.bench.load.Timing;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventSelection;
import io.varve.cli.command.GlobalOptions;
import io.varve.client.SubscribeOptions;
import io.varve.client.VarveClient;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve bench subscribe}: subscriptions that catch up. */
@Command(
    name = "subscribe",
    sortOptions = false,
    description = {
      "Benchmark catch-up subscriptions.",
      "Each of N slots repeatedly subscribes from the first event until it has caught"
          + " up. One operation is a whole catch-up."
    })
public final class BenchSubscribeCommand extends BenchLoadCommand {

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "1",
      description = "Concurrent subscriptions. Default: ${DEFAULT-VALUE}.")
  private int inFlight;

  @Mixin private final EventSelection events = new EventSelection();

  public BenchSubscribeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    super.check();
    events.checkForSubscription();
  }

  @Override
  String scenario() {
    return "subscribe";
  }

  @Override
  int inFlight() {
    return inFlight;
  }

  @Override
  int size() {
    return 0;
  }

  @Override
  LoadResult measure(VarveClient client, Timing timing) throws InterruptedException {
    SubscribeOptions.Builder options = SubscribeOptions.builder().tellMissing();
    events.source().ifPresent(options::source);
    events.filter().ifPresent(options::filter);
    return SubscribeBench.run(client, options.build(), inFlight, timing);
  }

  @Override
  String text(LoadResult measured) {
    return String.format(
        Locale.ROOT,
        "%,d events/s to %d subscriptions that catch up, %.2f catch-ups/s",
        Math.round(measured.operations().eventsPerSecond()),
        inFlight,
        measured.operations().operationsPerSecond());
  }
}
