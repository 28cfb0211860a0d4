package io.varve.client.internal.json;

import io.varve.client.LogDescription;
import tools.jackson.core.JsonGenerator;

/** The JSON form of a log description, for the gateway and the command line. */
public final class LogJson {
  private LogJson() {}

  /** Writes the log's fields into the current object. */
  public static void writeFields(JsonGenerator out, LogDescription log) {
    out.writeStringProperty("log", log.name());
    out.writeNumberProperty("head", log.head());
    out.writeNumberProperty("bytes", log.bytes());
    if (log.created().isPresent()) {
      out.writeStringProperty("created", Json.time(log.created().get()));
    }
    out.writeStringProperty("logIdentity", log.identity().toString());
    if (log.movedTo().isPresent()) {
      out.writeStringProperty("movedTo", log.movedTo().get());
    }
  }
}
