package io.varve.cli.schemas;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.client.EventSchema;
import io.varve.client.SchemaMode;
import io.varve.client.VarveClient;
import io.varve.client.internal.text.Printable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code varve schema add}: registers a schema. */
@Command(
    name = "add",
    sortOptions = false,
    description =
        "Register the schema of an event type and generation. Schemas are immutable: test"
            + " one first with 'varve schema check'.",
    footer = {
      "",
      "Examples:",
      "  varve schema add --type OrderPlaced order-placed.json",
      "  varve schema add --type OrderPlaced --generation 2 --log-prefix tenant- order-placed-2.json"
    })
public final class SchemaAddCommand extends ScopedCommand {

  @Mixin private SchemaFile file = new SchemaFile();

  public SchemaAddCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    EventSchema schema = file.read(output.console());
    String outcome = schemas(client).add(schema) ? "added" : "exists";
    SchemaMode mode = schemas(client).mode();
    output.result(
        out -> {
          out.writeStringProperty("outcome", outcome);
          out.writeStringProperty("type", schema.type());
          out.writeNumberProperty("generation", schema.generation());
          out.writeStringProperty("mode", mode.word());
        },
        Printable.line(schema.type())
            + ", generation "
            + schema.generation()
            + ": "
            + outcome
            + "; the mode is "
            + mode.word());
    return ExitCode.DONE;
  }
}
