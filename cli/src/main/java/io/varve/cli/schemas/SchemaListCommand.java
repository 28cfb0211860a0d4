package io.varve.cli.schemas;

import io.varve.cli.command.Console;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.TextTable;
import io.varve.client.RegisteredSchema;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.SchemaJson;
import io.varve.client.internal.text.Printable;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code varve schema list}: the schemas in effect. */
@Command(
    name = "list",
    sortOptions = false,
    description =
        "Print the mode and the schemas in effect, including those of log prefixes."
            + " --json includes their definitions.",
    footer = {"", "Examples:", "  varve schema list --log tenant-acme"})
public final class SchemaListCommand extends ScopedCommand {

  public SchemaListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    List<RegisteredSchema> all = schemas(client).list();
    if (output.json()) {
      all.forEach(schema -> output.line(Json.object(out -> SchemaJson.writeFields(out, schema))));
      return ExitCode.DONE;
    }
    TextTable table = new TextTable("TYPE", "GENERATION", "FOR");
    for (RegisteredSchema one : all) {
      table.row(
          Printable.line(one.schema().type()),
          String.valueOf(one.schema().generation()),
          one.logs() + (one.isPrefix() ? "*" : ""));
    }
    output.line(all.isEmpty() ? "no schemas" : table.toString());
    output.line("the mode is " + schemas(client).mode().word());
    return ExitCode.DONE;
  }
}
