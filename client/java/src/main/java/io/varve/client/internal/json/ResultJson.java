package io.varve.client.internal.json;

import io.varve.client.AppendResult;
import io.varve.client.AppendResult.Appended;
import io.varve.client.AppendResult.Conflict;
import io.varve.client.AppendResult.ConflictingEvent;
import io.varve.client.AppendResult.FailedCondition;
import io.varve.client.ConcurrencyScope;
import io.varve.client.ExpectedVersion;
import java.util.Map;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;

/** The JSON form of append results and errors. */
public final class ResultJson {
  private ResultJson() {}

  /** One append's outcome on one line. */
  public static String write(AppendResult result) {
    return Json.object(out -> {
      if (result instanceof Appended appended) {
        appended(out, appended);
      } else if (result instanceof Conflict conflict) {
        conflict(out, conflict);
      }
    });
  }

  /** An error on one line; {@code field} is empty when no one field is at fault. */
  public static String error(String code, String message, String field) {
    return Json.object(out -> {
      out.writeStringProperty("outcome", "error");
      out.writeStringProperty("code", code);
      out.writeStringProperty("message", message);
      out.writeStringProperty("field", field);
    });
  }

  private static void appended(JsonGenerator out, Appended appended) {
    out.writeStringProperty("outcome", "appended");
    out.writeNumberProperty("firstPosition", appended.firstPosition());
    out.writeNumberProperty("lastPosition", appended.lastPosition());
    out.writeObjectPropertyStart("versions");
    for (Map.Entry<String, Long> version : appended.versions().entrySet()) {
      out.writeNumberProperty(version.getKey(), version.getValue());
    }
    out.writeEndObject();
    out.writeStringProperty("recorded", Json.time(appended.recorded()));
    out.writeBooleanProperty("replayed", appended.replayed());
    if (appended.doneBefore()) {
      out.writeBooleanProperty("doneBefore", true);
    }
    if (appended.causeErased()) {
      out.writeBooleanProperty("causeErased", true);
    }
  }

  private static void conflict(JsonGenerator out, Conflict conflict) {
    out.writeStringProperty("outcome", "conflict");
    writeFailed(out, conflict);
  }

  /** Writes the failed conditions as the field {@code failed} of the current object. */
  public static void writeFailed(JsonGenerator out, Conflict conflict) {
    out.writeArrayPropertyStart("failed");
    for (FailedCondition failed : conflict.failed()) {
      out.writeStartObject();
      out.writeNumberProperty("condition", failed.index());
      if (failed.expected() instanceof ExpectedVersion version) {
        failedVersion(out, failed, version);
      } else if (failed.expected() instanceof ConcurrencyScope scope) {
        failedScope(out, failed, scope);
      }
      out.writeEndObject();
    }
    out.writeEndArray();
  }

  /**
   * {@code expected} uses the syntax of {@code --expected-version}; {@code found} is the version.
   */
  private static void failedVersion(
      JsonGenerator out, FailedCondition failed, ExpectedVersion expected) {
    if (expected.expected() instanceof ExpectedVersion.Exactly exactly) {
      out.writeNumberProperty("expected", exactly.version());
    } else {
      out.writeStringProperty(
          "expected",
          expected.expected() == ExpectedVersion.Existence.MUST_EXIST ? "exists" : "none");
    }
    out.writeNumberProperty("found", failed.foundVersion());
    Optional<ConflictingEvent> newest = failed.newest();
    if (newest.isPresent()) {
      out.writeNumberProperty("position", newest.get().position());
    }
    out.writeStringProperty("source", expected.source());
    if (newest.isPresent()) {
      out.writeStringProperty("type", newest.get().type());
    }
  }

  /** {@code expected} is the scope; {@code found} is the newest conflicting position. */
  private static void failedScope(
      JsonGenerator out, FailedCondition failed, ConcurrencyScope expected) {
    out.writeName("expected");
    FilterJson.write(out, expected);
    if (failed.newest().isPresent()) {
      ConflictingEvent newest = failed.newest().get();
      out.writeNumberProperty("found", newest.position());
      out.writeNumberProperty("position", newest.position());
      out.writeStringProperty("source", newest.source());
      out.writeStringProperty("type", newest.type());
    }
  }
}
