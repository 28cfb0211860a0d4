package io.varve.cli.timers;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.LogDescription;
import io.varve.client.Logs;
import io.varve.client.VarveClient;
import io.varve.sources.LogNames;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Option;

/** Pauses or resumes the timers of one log, or of all. */
abstract class PauseStateCommand extends EventsCommand {
  private final boolean paused;

  @Option(names = "--all-logs", description = "Every log that this cluster serves to you.")
  private boolean allLogs;

  @Option(
      names = "--except",
      paramLabel = "LOG",
      description = "With --all-logs: leave this log as it is. May be repeated.")
  private List<String> except = new ArrayList<>();

  PauseStateCommand(GlobalOptions globals, Console console, boolean paused) {
    super(globals, console);
    this.paused = paused;
  }

  @Override
  protected void check() {
    if (!allLogs && !except.isEmpty()) {
      throw new UsageException("--except needs --all-logs");
    }
    if (allLogs && logFlag().isPresent()) {
      throw new UsageException("--log and --all-logs exclude each other");
    }
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    Logs logs = client.logs();
    String outcome = paused ? "paused" : "resumed";
    for (String name : allLogs ? selected(logs) : List.of(client.logName())) {
      if (paused) {
        logs.pauseTimers(name);
      } else {
        logs.resumeTimers(name);
      }
      output.result(
          out -> {
            out.writeStringProperty("outcome", outcome);
            out.writeStringProperty("log", name);
          },
          "the timers of " + name + " are " + outcome);
    }
    return ExitCode.DONE;
  }

  private List<String> selected(Logs logs) {
    List<String> served =
        logs.list("").stream()
            .filter(log -> log.movedTo().isEmpty())
            .map(LogDescription::name)
            .toList();
    for (String name : except) {
      if (!served.contains(name)) {
        throw CommandException.invalid(LogNames.notFound(name), "--except");
      }
    }
    return served.stream().filter(name -> !except.contains(name)).toList();
  }
}
