package io.varve.cli.logs;

import io.varve.cli.command.Output;
import io.varve.cli.text.Sizes;
import io.varve.cli.text.TextTable;
import io.varve.client.LogDescription;
import io.varve.client.LogNotFoundException;
import io.varve.client.VarveClient;
import io.varve.client.json.Json;
import io.varve.client.json.LogJson;
import io.varve.sources.LogNames;
import java.util.List;

/** Looks up and prints log descriptions. */
final class LogText {
  private LogText() {}

  /** Describes a log, or throws the same error as a node if it is missing. */
  static LogDescription require(VarveClient client, String name) {
    return client
        .logs()
        .describe(name)
        .orElseThrow(() -> new LogNotFoundException(LogNames.notFound(name)));
  }

  /** Prints a table, or one JSON line per log. */
  static void print(List<LogDescription> logs, Output output) {
    if (output.json()) {
      logs.forEach(log -> output.line(Json.object(out -> LogJson.writeFields(out, log))));
      return;
    }
    TextTable table = new TextTable("LOG", "HEAD", "SIZE", "CREATED", "IDENTITY");
    for (LogDescription log : logs) {
      table.row(
          log.name(),
          Long.toString(log.head()),
          Sizes.text(log.bytes()),
          log.created().map(Json::time).orElse(""),
          log.identity().toString());
    }
    output.line(table.toString());
  }
}
