package io.varve.cli.schemas;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.UsageException;
import io.varve.client.Schemas;
import io.varve.client.VarveClient;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** A command about the schemas of a log, or of a prefix of logs. */
abstract class ScopedCommand extends EventsCommand {

  @Option(
      names = "--log-prefix",
      paramLabel = "P",
      order = Integer.MAX_VALUE - 1,
      description =
          "Apply to all current and future logs with this prefix, which must end in '.',"
              + " '-' or '_'.")
  private @Nullable String logPrefix;

  ScopedCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    if (logPrefix != null && logPrefix.isEmpty()) {
      throw new UsageException("--log-prefix is empty");
    }
    if (logPrefix != null && logFlag().isPresent()) {
      throw new UsageException("--log and --log-prefix exclude each other");
    }
  }

  final Optional<String> logPrefix() {
    return Optional.ofNullable(logPrefix);
  }

  final Schemas schemas(VarveClient client) {
    return logPrefix().map(client.schemas()::ofPrefix).orElseGet(client::schemas);
  }
}
