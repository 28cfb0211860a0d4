package io.varve.cli.bench;

import io.varve.cli.bench.load.LoadResult;
import io.varve.cli.bench.load.Timing;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.VarveClient;
import picocli.CommandLine.Mixin;

/** Base class with the options and reporting common to {@code varve bench} scenarios. */
abstract class BenchLoadCommand extends EventsCommand {

  private static final int MAX_IN_FLIGHT = 65_536;

  @Mixin private final LoadTimes times = new LoadTimes();

  BenchLoadCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  abstract String scenario();

  abstract int inFlight();

  /** Payload size in bytes; 0 for scenarios that read existing events. */
  abstract int size();

  abstract LoadResult measure(VarveClient client, Timing timing) throws InterruptedException;

  /** Returns the first line of the text report. */
  abstract String text(LoadResult measured);

  @Override
  protected void check() {
    range("--in-flight", inFlight(), 1, MAX_IN_FLIGHT);
    times.runs();
  }

  @Override
  protected final ExitCode run(VarveClient client, Output output) throws InterruptedException {
    for (Timing timing : times.runs()) {
      LoadResult measured = measure(client, timing);
      output.result(
          out -> LoadReport.write(out, scenario(), inFlight(), size(), measured),
          LoadReport.text(text(measured), measured));
      output.flush();
    }
    return ExitCode.DONE;
  }

  static void range(String option, int value, int min, int max) {
    if (value < min || value > max) {
      throw new UsageException(option + " must be " + min + " to " + max + ": " + value);
    }
  }
}
