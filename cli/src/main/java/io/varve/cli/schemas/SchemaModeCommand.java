package io.varve.cli.schemas;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.command.UsageException;
import io.varve.client.SchemaMode;
import io.varve.client.Schemas;
import io.varve.client.VarveClient;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code varve schema mode}: how invalid events are handled. */
@Command(
    name = "mode",
    sortOptions = false,
    description = "Set or print how events that violate their schemas are handled.",
    footer = {
      "",
      "Examples:",
      "  varve schema mode closed",
      "  varve schema mode warn --log-prefix tenant-"
    })
public final class SchemaModeCommand extends ScopedCommand {

  private static final String INHERIT = "inherit";

  @Parameters(
      arity = "0..1",
      paramLabel = "MODE",
      description = {
        "off: no validation; warn: accept and count invalid events; enforce: refuse them;"
            + " closed: also refuse types without a schema;",
        "inherit: use the mode of the longest prefix that has one, else enforce."
      })
  private @Nullable String word;

  public SchemaModeCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected void check() {
    super.check();
    if (word != null && !word.equals(INHERIT) && named().isEmpty()) {
      throw new UsageException("MODE must be off, warn, enforce, closed or inherit: " + word);
    }
  }

  private Optional<SchemaMode> named() {
    return Stream.of(SchemaMode.values()).filter(mode -> mode.word().equals(word)).findFirst();
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    Schemas schemas = schemas(client);
    if (word != null) {
      named().ifPresentOrElse(schemas::setMode, schemas::clearMode);
    }
    String mode = schemas.mode().word();
    output.result(out -> out.writeStringProperty("mode", mode), "the mode is " + mode);
    return ExitCode.DONE;
  }
}
