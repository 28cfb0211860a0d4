package io.varve.cli.timers;

import io.varve.cli.command.Console;
import io.varve.cli.command.GlobalOptions;
import picocli.CommandLine.Command;

/** {@code varve timer resume}. */
@Command(
    name = "resume",
    sortOptions = false,
    description = "Let paused timers fire again; overdue ones fire at once.",
    footer = {"", "Examples:", "  varve timer resume --all-logs"})
public final class TimerResumeCommand extends PauseStateCommand {
  public TimerResumeCommand(GlobalOptions globals, Console console) {
    super(globals, console, false);
  }
}
