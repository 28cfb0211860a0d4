package io.varve.cli.bench;

import io.varve.cli.bench.load.LoadResult;
import io.varve.cli.bench.load.ReadBench;
import io.varve.cli.bench.load.Timing;
import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.client.ListSourcesOptions;
import io.varve.client.Paged;
import io.varve.client.ReadConsistency;
import io.varve.client.SourceState;
import io.varve.client.VarveClient;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code varve bench read}: a closed loop of reads. */
@Command(
    name = "read",
    sortOptions = false,
    description = {
      "Benchmark reads in a closed loop: N slots, each with one read in flight.",
      "Each read fetches one event at a random position. The log must not be empty."
    })
public final class BenchReadCommand extends BenchLoadCommand {
  private static final int MAX_SOURCES = 10_000;

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "256",
      description = "Concurrent reads. Default: ${DEFAULT-VALUE}.")
  private int inFlight;

  @Option(
      names = "--local",
      description =
          "Read each node's local state, which may be stale. Default: linearizable reads.")
  private boolean local;

  @Option(
      names = "--versions",
      description = "Read the versions of random sources instead of events.")
  private boolean versions;

  public BenchReadCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  String scenario() {
    return "read";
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
    long head = client.head().position();
    if (head == 0) {
      throw new CommandException(
          ExitCode.REFUSED, "EMPTY_LOG", "the log is empty: 'varve bench append' fills it", "");
    }
    ReadConsistency consistency = local ? ReadConsistency.local() : ReadConsistency.linearizable();
    if (!versions) {
      return ReadBench.events(client, inFlight, consistency, head, timing);
    }
    try (Paged<SourceState> all = client.listSources(ListSourcesOptions.builder().build())) {
      List<String> sources = all.stream().limit(MAX_SOURCES).map(SourceState::source).toList();
      return ReadBench.versions(client, inFlight, consistency, sources, timing);
    }
  }

  @Override
  String text(LoadResult measured) {
    return String.format(
        Locale.ROOT,
        "%,d %s reads/s of %s, %d in flight",
        Math.round(measured.operations().operationsPerSecond()),
        local ? "local" : "linearizable",
        versions ? "a version" : "one event",
        inFlight);
  }
}
