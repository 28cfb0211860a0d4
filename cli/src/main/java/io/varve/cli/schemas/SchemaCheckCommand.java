package io.varve.cli.schemas;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.moves.Moves;
import io.varve.cli.text.TextTable;
import io.varve.client.EventSchema;
import io.varve.client.LogDescription;
import io.varve.client.LogMovedException;
import io.varve.client.SchemaCheck;
import io.varve.client.SchemaViolation;
import io.varve.client.Schemas;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.SchemaJson;
import io.varve.client.internal.text.Printable;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code varve schema check}: validates stored events. */
@Command(
    name = "check",
    sortOptions = false,
    description = {
      "Validate stored events against a schema for their type and generation; without"
          + " FILE, against all registered schemas.",
      "Changes nothing. Exits with 1 if an event is invalid."
    },
    footer = {
      "",
      "Examples:",
      "  varve schema check --type OrderPlaced order-placed.json",
      "  varve schema check --log-prefix tenant-"
    })
public final class SchemaCheckCommand extends ScopedCommand {

  @Mixin private SchemaFile file = new SchemaFile();

  public SchemaCheckCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    Optional<EventSchema> schema =
        file.isGiven() ? Optional.of(file.read(output.console())) : Optional.empty();
    if (logPrefix().isEmpty()) {
      return check(client.schemas(), schema, Optional.empty(), output)
          ? ExitCode.DONE
          : ExitCode.REFUSED;
    }
    List<LogDescription> logs = client.logs().list(logPrefix().get());
    if (logs.isEmpty()) {
      throw CommandException.invalid(
          "no log name starts with " + logPrefix().get(), "--log-prefix");
    }
    boolean valid = true;
    for (LogDescription log : logs) {
      try {
        valid &= check(client.log(log.name()).schemas(), schema, Optional.of(log.name()), output);
      } catch (LogMovedException e) {
        output.remark(Moves.skipped(log.name(), e.movedTo()));
      }
    }
    return valid ? ExitCode.DONE : ExitCode.REFUSED;
  }

  /** Prints the result for one log, and returns whether all its events are valid. */
  private static boolean check(
      Schemas schemas, Optional<EventSchema> schema, Optional<String> log, Output output) {
    SchemaCheck result = schema.map(schemas::check).orElseGet(schemas::check);
    output.result(
        out -> {
          if (log.isPresent()) {
            out.writeStringProperty("log", log.get());
          }
          SchemaJson.writeFields(out, result);
        },
        log.map(name -> name + ": ").orElse("") + text(result));
    output.flush();
    return result.invalid() == 0;
  }

  private static String text(SchemaCheck result) {
    String counts =
        String.format(Locale.ROOT, "%,d checked, %,d invalid", result.checked(), result.invalid())
            + (result.withoutSchema() == 0
                ? ""
                : String.format(Locale.ROOT, ", %,d without a schema", result.withoutSchema()));
    if (result.examples().isEmpty()) {
      return counts;
    }
    TextTable table = new TextTable("POSITION", "SOURCE", "TYPE", "AT", "RULE");
    for (SchemaCheck.InvalidEvent event : result.examples()) {
      SchemaViolation violation = event.violation();
      table.row(
          String.valueOf(event.position()),
          Printable.line(event.source()),
          Printable.line(event.type()),
          Printable.line("\"" + violation.pointer() + "\""),
          Printable.line(violation.rule() + ": " + violation.detail()));
    }
    return counts
        + (result.invalid() > result.examples().size() ? "; the first are\n" : "\n")
        + table;
  }
}
