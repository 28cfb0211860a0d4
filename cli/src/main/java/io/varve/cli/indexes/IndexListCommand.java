package io.varve.cli.indexes;

import io.varve.cli.command.Console;
import io.varve.cli.command.EventsCommand;
import io.varve.cli.command.ExitCode;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Output;
import io.varve.cli.text.TextTable;
import io.varve.client.IndexStatus;
import io.varve.client.VarveClient;
import io.varve.client.internal.json.IndexJson;
import io.varve.client.internal.json.Json;
import java.util.List;
import picocli.CommandLine.Command;

/** {@code varve index list}: a log's field indexes and their progress. */
@Command(
    name = "list",
    sortOptions = false,
    description = "List the log's indexes, their state, and how many events have a value.",
    footer = {"", "Examples:", "  varve index list --log tenant-acme"})
public final class IndexListCommand extends EventsCommand {
  public IndexListCommand(GlobalOptions globals, Console console) {
    super(globals, console);
  }

  @Override
  protected ExitCode run(VarveClient client, Output output) {
    List<IndexStatus> indexes = client.indexes().list();
    if (output.json()) {
      indexes.forEach(index -> output.line(Json.object(out -> IndexJson.writeFields(out, index))));
      return ExitCode.DONE;
    }
    TextTable table = new TextTable("INDEX", "STATE", "WITH A VALUE", "UNINDEXABLE", "FIELDS");
    for (IndexStatus index : indexes) {
      table.row(
          index.name(),
          IndexText.state(index),
          Long.toString(index.indexedEvents()),
          Long.toString(index.unindexableEvents()),
          IndexText.fields(index.definition()));
    }
    output.line(indexes.isEmpty() ? "this log has no indexes" : table.toString());
    return ExitCode.DONE;
  }
}
