package io.varve.cli.logs;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.cli.command.Output;
import io.varve.cli.text.Sizes;
import io.varve.cli.text.TextTable;
import io.varve.client.LogDescription;
import io.varve.client.LogNotFoundException;
import io.varve.client.VarveClient;
import io.varve.client.json.Json;
import io.varve.client.text.Printable;
import java.io.IOException;
import java.util.List;

/** Logs as the terminal shows them. */
final class LogText {
  private LogText() {}

  /** The log of a name, or the error that a node gives for a missing one. */
  static LogDescription require(VarveClient client, String name) {
    return client
        .logs()
        .describe(name)
        .orElseThrow(
            () ->
                new LogNotFoundException("there is no log named \"" + Printable.line(name) + "\""));
  }

  /** A table, or a line of JSON for each. */
  static void print(List<LogDescription> logs, Output output) {
    if (output.json()) {
      logs.forEach(log -> output.line(Json.object(out -> write(out, log))));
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

  private static void write(JsonGenerator out, LogDescription log) throws IOException {
    out.writeStringField("log", log.name());
    out.writeNumberField("head", log.head());
    out.writeNumberField("bytes", log.bytes());
    if (log.created().isPresent()) {
      out.writeStringField("created", Json.time(log.created().get()));
    }
    out.writeStringField("logIdentity", log.identity().toString());
  }
}
