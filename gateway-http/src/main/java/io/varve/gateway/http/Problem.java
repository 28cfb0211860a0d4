package io.varve.gateway.http;

import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.ResponseHeaders;
import com.linecorp.armeria.common.ResponseHeadersBuilder;
import io.varve.client.AppendResult.Conflict;
import io.varve.client.SchemaViolation;
import io.varve.client.internal.json.Json;
import io.varve.client.internal.json.ResultJson;
import io.varve.client.internal.json.SchemaJson;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import tools.jackson.core.JsonGenerator;

/**
 * An error as RFC 9457 problem details ({@code application/problem+json}). Varve's extension
 * members follow the standard {@code type}, {@code title}, {@code status} and {@code detail}.
 * Immutable.
 *
 * @param status the HTTP status
 * @param code the kind of problem
 * @param detail a human-readable message that names the field, the limit and the value
 * @param field the offending request field or header, or empty
 * @param retryAfter the delay before a retry; milliseconds in JSON
 * @param expectedSeq for {@link ProblemCode#SEQUENCE_GAP}, the next expected sequence number
 * @param clientSeq the sequence number of the permanently rejected event
 * @param conflict for {@link ProblemCode#CONFLICT}, the failed conditions, in the CLI's JSON format
 * @param violation how the event at {@code field} violates its schema
 * @param others for a push, the problems of later events that also violate their schemas
 */
public record Problem(
    HttpStatus status,
    ProblemCode code,
    String detail,
    String field,
    Optional<Duration> retryAfter,
    OptionalLong expectedSeq,
    OptionalLong clientSeq,
    Optional<Conflict> conflict,
    Optional<SchemaViolation> violation,
    List<Problem> others) {

  /** The field name for problems with a compressed body. */
  public static final String CONTENT_ENCODING = "Content-Encoding";

  private static final MediaType PROBLEM_JSON = MediaType.create("application", "problem+json");

  public Problem {
    Objects.requireNonNull(status, "status");
    Objects.requireNonNull(code, "code");
    Objects.requireNonNull(detail, "detail");
    Objects.requireNonNull(field, "field");
    Objects.requireNonNull(retryAfter, "retryAfter");
    Objects.requireNonNull(expectedSeq, "expectedSeq");
    Objects.requireNonNull(clientSeq, "clientSeq");
    Objects.requireNonNull(conflict, "conflict");
    Objects.requireNonNull(violation, "violation");
    others = List.copyOf(others);
  }

  /** Returns a problem with the code's default status. */
  public static Problem of(ProblemCode code, String detail) {
    return of(code, detail, "");
  }

  /** Returns a problem with a specific field. */
  public static Problem of(ProblemCode code, String detail, String field) {
    return of(code.status(), code, detail, field);
  }

  static Problem of(HttpStatus status, ProblemCode code, String detail, String field) {
    return new Problem(
        status,
        code,
        detail,
        field,
        Optional.empty(),
        OptionalLong.empty(),
        OptionalLong.empty(),
        Optional.empty(),
        Optional.empty(),
        List.of());
  }

  /** Returns a 400 for an invalid field. */
  public static Problem invalid(String field, String detail) {
    return of(ProblemCode.INVALID_ARGUMENT, detail, field);
  }

  /** Returns a 404 for an unknown path. */
  public static Problem nothingHere() {
    return of(ProblemCode.NOT_FOUND, "there is nothing at this address");
  }

  /** Returns a 412 for failed append conditions. */
  public static Problem conflict(Conflict conflict) {
    return new Problem(
        ProblemCode.CONFLICT.status(),
        ProblemCode.CONFLICT,
        conflict.failed().size() == 1
            ? "a condition did not hold; nothing was appended"
            : conflict.failed().size() + " conditions did not hold; nothing was appended",
        "",
        Optional.empty(),
        OptionalLong.empty(),
        OptionalLong.empty(),
        Optional.of(conflict),
        Optional.empty(),
        List.of());
  }

  /** Returns a copy with a retry delay. */
  public Problem retryAfter(Duration wait) {
    return new Problem(
        status,
        code,
        detail,
        field,
        Optional.of(wait),
        expectedSeq,
        clientSeq,
        conflict,
        violation,
        others);
  }

  /** Returns a copy with the next expected sequence number. */
  public Problem expectedSeq(long number) {
    return new Problem(
        status,
        code,
        detail,
        field,
        retryAfter,
        OptionalLong.of(number),
        clientSeq,
        conflict,
        violation,
        others);
  }

  /** Returns a copy with the rejected event's sequence number. */
  public Problem clientSeq(long number) {
    return new Problem(
        status,
        code,
        detail,
        field,
        retryAfter,
        expectedSeq,
        OptionalLong.of(number),
        conflict,
        violation,
        others);
  }

  /** Returns a copy with the given code, its status, and the given field. */
  public Problem renamed(ProblemCode newCode, String newField) {
    return new Problem(
        newCode.status(),
        newCode,
        detail,
        newField,
        retryAfter,
        expectedSeq,
        clientSeq,
        conflict,
        violation,
        others);
  }

  /** Returns a copy with a schema violation. */
  public Problem violation(SchemaViolation how) {
    return new Problem(
        status,
        code,
        detail,
        field,
        retryAfter,
        expectedSeq,
        clientSeq,
        conflict,
        Optional.of(how),
        others);
  }

  /** Returns a copy with the problems of later events. */
  public Problem others(List<Problem> later) {
    return new Problem(
        status,
        code,
        detail,
        field,
        retryAfter,
        expectedSeq,
        clientSeq,
        conflict,
        violation,
        later);
  }

  /** Returns single-line JSON. */
  public String toJson() {
    return Json.object(this::write);
  }

  /**
   * The response: the JSON, and {@code Retry-After}, {@code WWW-Authenticate} or {@code
   * Accept-Encoding} where they belong.
   */
  public HttpResponse toResponse() {
    return aggregated().toHttpResponse();
  }

  /** Like {@link #toResponse}, but aggregated. */
  AggregatedHttpResponse aggregated() {
    ResponseHeadersBuilder headers =
        ResponseHeaders.builder(status)
            .contentType(PROBLEM_JSON)
            .set(HttpHeaderNames.CACHE_CONTROL, "no-store");
    retryAfter.ifPresent(wait ->
        headers.set(
            HttpHeaderNames.RETRY_AFTER,
            Long.toString(Math.max(1, wait.plusMillis(999).toSeconds()))));
    if (status.equals(HttpStatus.UNAUTHORIZED)) {
      headers.set(HttpHeaderNames.WWW_AUTHENTICATE, "Bearer realm=\"varve\"");
    }
    if (code == ProblemCode.UNSUPPORTED_MEDIA_TYPE && field.equals(CONTENT_ENCODING)) {
      // RFC 9110, 12.5.3: distinguishes this 415 from one about the media type.
      headers.set(HttpHeaderNames.ACCEPT_ENCODING, "identity");
    }
    return AggregatedHttpResponse.of(headers.build(), HttpData.ofUtf8(toJson()));
  }

  private void write(JsonGenerator out) {
    out.writeStringProperty("type", "urn:varve:problem:" + kebab(code));
    out.writeStringProperty("title", code.title());
    writeDetails(out);
    if (!others.isEmpty()) {
      out.writeArrayPropertyStart("others");
      for (Problem other : others) {
        out.writeStartObject();
        other.writeDetails(out);
        out.writeEndObject();
      }
      out.writeEndArray();
    }
  }

  private void writeDetails(JsonGenerator out) {
    out.writeNumberProperty("status", status.code());
    out.writeStringProperty("detail", detail);
    out.writeStringProperty("code", code.name());
    if (!field.isEmpty()) {
      out.writeStringProperty("field", field);
    }
    if (retryAfter.isPresent()) {
      out.writeNumberProperty("retryAfterMs", retryAfter.get().toMillis());
    }
    if (expectedSeq.isPresent()) {
      out.writeNumberProperty("expectedSeq", expectedSeq.getAsLong());
    }
    if (clientSeq.isPresent()) {
      out.writeNumberProperty("clientSeq", clientSeq.getAsLong());
    }
    if (violation.isPresent()) {
      SchemaJson.writeFields(out, violation.get());
    }
    if (conflict.isPresent()) {
      ResultJson.writeFailed(out, conflict.get());
    }
  }

  private static String kebab(ProblemCode code) {
    return code.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
