package io.varve.cli.logs;

import io.varve.cli.command.Output;
import io.varve.cli.moves.Moves;
import io.varve.cli.text.Sizes;
import io.varve.cli.text.TextTable;
import io.varve.client.LogDescription;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.LogJson;
import io.varve.node.moves.MoveStatus;
import io.varve.proto.v1.LogMove;
import java.time.Instant;
import java.util.List;
import tools.jackson.core.JsonGenerator;

/** Looks up and prints log descriptions. */
final class LogText {
  private LogText() {}

  /** Prints a table, or one JSON line per log. */
  static void print(List<LogRow> rows, Output output) {
    if (output.json()) {
      rows.forEach(row -> output.line(Json.object(out -> writeFields(out, row))));
      return;
    }
    boolean anyMove = rows.stream().anyMatch(row -> row.move().isPresent());
    TextTable table =
        new TextTable("LOG", "HEAD", "SIZE", "CREATED", "IDENTITY", anyMove ? "MOVE" : "");
    for (LogRow row : rows) {
      table.row(
          row.name(),
          row.log().map(log -> Long.toString(log.head())).orElse(""),
          row.log().map(log -> Sizes.text(log.bytes())).orElse(""),
          row.log().flatMap(LogDescription::created).map(Json::time).orElse(""),
          row.log().map(log -> log.identity().toString()).orElse(""),
          row.move().map(move -> Moves.text(move, Instant.now())).orElse(""));
    }
    output.line(table.toString());
  }

  private static void writeFields(JsonGenerator out, LogRow row) {
    if (row.log().isPresent()) {
      LogJson.writeFields(out, row.log().get());
    } else {
      // Scripts expect these fields in every line.
      out.writeStringProperty("log", row.name());
      out.writeNumberProperty("head", 0);
      out.writeNumberProperty("bytes", 0);
      out.writeStringProperty("logIdentity", "");
    }
    if (row.move().isPresent()) {
      LogMove move = row.move().get();
      out.writeObjectPropertyStart("move");
      out.writeStringProperty("state", MoveStatus.word(move));
      out.writeStringProperty("cluster", Moves.otherCluster(move));
      if (move.hasSince()) {
        out.writeStringProperty("since", Json.time(MoveStatus.since(move)));
      }
      out.writeEndObject();
    }
  }
}
