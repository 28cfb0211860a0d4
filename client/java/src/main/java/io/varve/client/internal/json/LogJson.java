package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.client.LogDescription;
import java.io.IOException;

/** The JSON form of a log description, for the gateway and the command line. */
public final class LogJson {
  private LogJson() {}

  /** Writes the log's fields into the current object. */
  public static void writeFields(JsonGenerator out, LogDescription log) throws IOException {
    out.writeStringField("log", log.name());
    out.writeNumberField("head", log.head());
    out.writeNumberField("bytes", log.bytes());
    if (log.created().isPresent()) {
      out.writeStringField("created", Json.time(log.created().get()));
    }
    out.writeStringField("logIdentity", log.identity().toString());
    if (log.movedTo().isPresent()) {
      out.writeStringField("movedTo", log.movedTo().get());
    }
  }
}
