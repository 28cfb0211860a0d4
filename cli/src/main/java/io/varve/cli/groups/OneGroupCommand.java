package io.varve.cli.groups;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.GroupStart;
import io.varve.client.Groups;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.Json;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Base class for commands on one group, which belongs to a log or a log prefix. */
abstract class OneGroupCommand extends EventsCommand {
  static final String START_LABEL = "first|head|POSITION|TIME";

  @Parameters(index = "0", paramLabel = "NAME", description = "The group.")
  private String name = "";

  @Option(
      names = "--log-prefix",
      paramLabel = "P",
      order = Integer.MAX_VALUE - 1,
      description =
          "Select a group that spans all logs with this prefix. --log then picks one of them.")
  private @Nullable String logPrefix;

  OneGroupCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  final String name() {
    return name;
  }

  /** Returns the groups API for the selected log or prefix. */
  final Groups groups(VarveClient client) {
    if (logPrefix == null) {
      return client.groups();
    }
    if (logPrefix.isEmpty()) {
      throw new UsageException("--log-prefix is empty");
    }
    Groups all = client.groups().ofPrefix(logPrefix);
    return logFlag().map(all::inLog).orElse(all);
  }

  final boolean isOfPrefix() {
    return logPrefix != null;
  }

  /** Prints the outcome, with additional JSON fields. */
  final ExitCode printOutcome(Output output, String outcome, Json.Writing further, String message) {
    output.result(
        out -> {
          out.writeStringProperty("outcome", outcome);
          out.writeStringProperty("group", name);
          further.to(out);
        },
        name + ": " + message);
    return ExitCode.DONE;
  }

  /** Keeps a command that discards events from reaching more logs than the user may expect. */
  final void refuseAmbiguousLog(Output output) {
    String log = output.console().environment().getOrDefault("VARVE_LOG", "");
    if (logPrefix != null && logFlag().isEmpty() && log.startsWith(logPrefix)) {
      throw new UsageException(
          "VARVE_LOG does not apply with --log-prefix: add --log "
              + log
              + " for that log, or unset VARVE_LOG for all");
    }
  }

  static GroupStart start(String flag, String text) {
    try {
      return GroupStart.parse(text);
    } catch (IllegalArgumentException e) {
      throw new UsageException(flag + ": " + e.getMessage());
    }
  }
}
