package io.varve.cli.bench;

import io.varve.cli.bench.load.GatewayBench;
import io.varve.cli.bench.load.LoadResult;
import io.varve.cli.bench.load.Timing;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GatewayAddress;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.cli.gateway.GatewayCallException;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code varve bench gateway}: a closed loop of pushes over HTTP, with followers. */
@Command(
    name = "gateway",
    sortOptions = false,
    description = {
      "Benchmark HTTP pushes to a gateway in a closed loop.",
      "Each client has its own key and buffer and one push in flight, while followers"
          + " stream every event.",
      "Latency is from request to response. Delivery latency is from an event's"
          + " recorded time until a follower receives it."
    },
    footer = {
      "",
      "Examples:",
      "  varve bench gateway                                  # the demo's gateway",
      "  varve bench gateway --in-flight 4 --events-per-append 50 --followers 20 --json",
      "  varve bench gateway --http https://varve.example.com --seconds 60"
    })
public final class BenchGatewayCommand implements Callable<Integer> {

  /** Each client needs its own connection. */
  private static final int MAX_CLIENTS = 4_096;

  private static final int MAX_EVENTS = 4_096;
  private static final int MAX_PAYLOAD_BYTES = 1 << 20;

  /** The gateway's body limit, less labels and the one-third overhead of base64. */
  private static final long MAX_RUN_BYTES = 4L << 20;

  @Mixin private final GatewayAddress gateway = new GatewayAddress();

  @Option(
      names = "--in-flight",
      paramLabel = "N",
      defaultValue = "64",
      description = "Number of clients, each with one push in flight. Default: ${DEFAULT-VALUE}.")
  private int inFlight;

  @Option(
      names = "--size",
      paramLabel = "BYTES",
      defaultValue = "128",
      description = "Size of each event's random payload. Default: ${DEFAULT-VALUE}.")
  private int size;

  @Option(
      names = "--events-per-append",
      paramLabel = "N",
      defaultValue = "1",
      description = "Events per push. Default: ${DEFAULT-VALUE}.")
  private int eventsPerAppend;

  @Option(
      names = "--followers",
      paramLabel = "N",
      defaultValue = "20",
      description = "Streams that receive every event. Default: ${DEFAULT-VALUE}.")
  private int followers;

  @Mixin private final LoadTimes times = new LoadTimes();

  private final GlobalOptions globals;
  private final Console console;

  public BenchGatewayCommand(GlobalOptions globals, Console console) {
    this.globals = globals;
    this.console = console;
  }

  @Override
  public Integer call() throws InterruptedException {
    BenchLoadCommand.range("--in-flight", inFlight, 1, MAX_CLIENTS);
    BenchLoadCommand.range("--size", size, 0, MAX_PAYLOAD_BYTES);
    BenchLoadCommand.range("--events-per-append", eventsPerAppend, 1, MAX_EVENTS);
    BenchLoadCommand.range("--followers", followers, 0, MAX_CLIENTS);
    List<Timing> runs = times.runs();
    if ((long) size * eventsPerAppend > MAX_RUN_BYTES) {
      throw new UsageException(
          "--size times --events-per-append must be at most " + MAX_RUN_BYTES + " bytes");
    }
    HttpClient http = globals.http(console.environment());
    for (Timing timing : runs) {
      measure(http, timing);
    }
    return ExitCode.DONE.code();
  }

  private void measure(HttpClient http, Timing timing) throws InterruptedException {
    GatewayBench.Plan plan =
        new GatewayBench.Plan(
            gateway.uri(),
            inFlight,
            size,
            eventsPerAppend,
            followers,
            timing,
            globals.deadline(),
            UUID.randomUUID().toString().substring(0, 8));
    Output output = new Output(console, globals.json());
    LoadResult measured;
    try {
      measured = GatewayBench.run(http, plan);
    } catch (GatewayCallException e) {
      throw GatewayAddress.failure(e);
    }
    output.result(
        out -> LoadReport.write(out, "gateway", inFlight, size, measured),
        LoadReport.text(text(measured), measured));
    output.flush();
  }

  private String text(LoadResult measured) {
    return String.format(
        Locale.ROOT,
        "%,d pushes/s (%,d events/s) of %d × %d bytes, %d in flight%s",
        Math.round(measured.operations().operationsPerSecond()),
        Math.round(measured.operations().eventsPerSecond()),
        eventsPerAppend,
        size,
        inFlight,
        LoadReport.deliveries(measured, followers + " followers"));
  }
}
