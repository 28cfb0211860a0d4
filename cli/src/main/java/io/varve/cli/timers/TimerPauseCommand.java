package io.varve.cli.timers;

import io.varve.cli.command.Console;
import io.varve.cli.command.GlobalOptions;
import picocli.CommandLine.Command;

/** {@code varve timer pause}. */
@Command(
    name = "pause",
    sortOptions = false,
    description = "Keep a log's timers from firing. They can still be set and cancelled.",
    footer = {"", "Examples:", "  varve timer pause --log tenant-acme"})
public final class TimerPauseCommand extends PauseStateCommand {
  public TimerPauseCommand(GlobalOptions globals, Console console) {
    super(globals, console, true);
  }
}
