package io.varve.cli.command;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command about the events of one log. */
public abstract class EventsCommand extends ClientCommand {
  private final Console console;

  @Option(
      names = "--log",
      paramLabel = "NAME",
      order = Integer.MAX_VALUE,
      description = "Log to use. Default: VARVE_LOG, else the default log.")
  private @Nullable String log;

  protected EventsCommand(GlobalOptions globals, Console console) {
    super(globals, console);
    this.console = console;
  }

  @Override
  final String log() {
    if ("".equals(log)) {
      throw new UsageException("--log is empty: name a log, or default");
    }
    return log != null ? log : console.environment().getOrDefault("VARVE_LOG", "");
  }

  /** The log that the flag names, whatever the environment says. */
  protected final Optional<String> logFlag() {
    return Optional.ofNullable(log);
  }
}
