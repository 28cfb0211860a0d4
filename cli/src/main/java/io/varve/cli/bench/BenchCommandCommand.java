package io.varve.cli.bench;

import io.varve.cli.bench.load.CommandBench;
import io.varve.cli.bench.load.LoadResult;
import io.varve.cli.bench.load.Timing;
import io.varve.cli.command.Console;
import io.varve.cli.command.GlobalOptions;
import io.varve.client.VarveClient;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve bench command}: the loop of an event-sourced service. */
@Command(
    name = "command",
    sortOptions = false,
    description = {
      "Benchmark commands in a closed loop: load a source's events, then append one at its"
          + " version. Conflicts are retried.",
      "First appends any missing history to the sources bench-command-N. The events stay in the"
          + " log, and later runs reuse them."
    })
public final class BenchCommandCommand extends BenchLoadCommand {
  private static final int MAX_THREADS = 1_024;
  private static final int MAX_SOURCES = 1_000_000;
  private static final int MAX_EVENTS_PER_SOURCE = 100_000;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "32",
      description = "Concurrent commands, each on its own thread. Default: ${DEFAULT-VALUE}.")
  private int inFlight;

  @Option(
      names = "--sources",
      paramLabel = "K",
      defaultValue = "10000",
      description = "Total number of sources. Default: ${DEFAULT-VALUE}.")
  private int sources;

  @Option(
      names = "--events-per-source",
      paramLabel = "N",
      defaultValue = "50",
      description = "Minimum history of each source before measuring. Default: ${DEFAULT-VALUE}.")
  private int eventsPerSource;

  @Option(
      names = "--busy-sources",
      paramLabel = "K",
      description = "Sources that get nine in ten commands. Default: a tenth of --sources.")
  private @Nullable Integer busySources;

  private boolean filled;

  public BenchCommandCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    range("--in-flight", inFlight, 1, MAX_THREADS);
    super.check();
    range("--sources", sources, 1, MAX_SOURCES);
    range("--events-per-source", eventsPerSource, 0, MAX_EVENTS_PER_SOURCE);
    range("--busy-sources", busySources(), 1, sources);
  }

  @Override
  String scenario() {
    return "command";
  }

  @Override
  int inFlight() {
    return inFlight;
  }

  @Override
  int size() {
    return CommandBench.PAYLOAD_BYTES;
  }

  @Override
  LoadResult measure(VarveClient client, Timing timing) throws InterruptedException {
    CommandBench bench = new CommandBench(client, sources, busySources());
    if (!filled) {
      bench.fill(eventsPerSource);
      filled = true;
    }
    return bench.run(inFlight, timing);
  }

  @Override
  String text(LoadResult measured) {
    return String.format(
        Locale.ROOT,
        "%,d commands/s (%,d events/s loaded) on %,d sources, %,d of them busy, %d in flight",
        Math.round(measured.operations().operationsPerSecond()),
        Math.round(measured.operations().eventsPerSecond()),
        sources,
        busySources(),
        inFlight);
  }

  private int busySources() {
    return busySources == null ? Math.max(1, sources / 10) : busySources;
  }
}
