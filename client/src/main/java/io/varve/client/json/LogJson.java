package io.varve.client.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.client.LogDescription;
import java.io.IOException;

/** A log as the gateway and the command line write it. */
public final class LogJson {
  private LogJson() {}

  /** Writes its fields into an object that is open. */
  public static void writeFields(JsonGenerator out, LogDescription log) throws IOException {
    out.writeStringField("log", log.name());
    out.writeNumberField("head", log.head());
    out.writeNumberField("bytes", log.bytes());
    if (log.created().isPresent()) {
      out.writeStringField("created", Json.time(log.created().get()));
    }
    out.writeStringField("logIdentity", log.identity().toString());
  }
}
