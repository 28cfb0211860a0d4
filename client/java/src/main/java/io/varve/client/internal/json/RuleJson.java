package io.varve.client.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.varve.client.Rule;
import java.io.IOException;

/** The JSON form of a retention rule. */
public final class RuleJson {
  private RuleJson() {}

  public static void writeFields(JsonGenerator out, Rule rule) throws IOException {
    out.writeStringField("prefix", rule.prefix());
    if (rule.maxAge().isPresent()) {
      out.writeNumberField("maxAgeSeconds", rule.maxAge().get().toSeconds());
    }
    if (rule.maxCount() > 0) {
      out.writeNumberField("maxCount", rule.maxCount());
    }
    out.writeBooleanField("newestPerKey", rule.newestPerKey());
  }
}
