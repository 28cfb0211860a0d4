package io.varve.cli.transfer;

import io.varve.client.internal.json.Json;

/** What an import or its dry run has to report, as JSON fields and as text. */
public record ImportResult(Json.Writing fields, String text) {

  ImportResult plus(ImportResult more) {
    return new ImportResult(
        out -> {
          fields.to(out);
          more.fields.to(out);
        },
        text + more.text);
  }
}
