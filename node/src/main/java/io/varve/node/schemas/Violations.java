package io.varve.node.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.networknt.schema.path.NodePath;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.SchemaViolation;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CodingErrorAction;
import java.util.Set;

/** Builds schema violations and their error messages. */
final class Violations {

  // Rule names that Varve reports in addition to schema keywords.
  static final String CLOSED = "closed";
  static final String GENERATION = "generation";
  static final String JSON = "json";
  static final String LIMIT = "limit";

  /** An error appears several times in the gRPC trailers, which are limited to 8 KiB. */
  private static final int MAX_BYTES = 200;

  /** Keywords whose errors point at an object but concern one of its properties. */
  private static final Set<String> OF_A_PROPERTY =
      Set.of("required", "additionalProperties", "unevaluatedProperties", "propertyNames");

  private Violations() {}

  /** The value that a validator's error is about. */
  static NodePath location(com.networknt.schema.Error error) {
    NodePath at = error.getInstanceLocation();
    return error.getProperty() != null && OF_A_PROPERTY.contains(error.getKeyword())
        ? at.append(error.getProperty())
        : at;
  }

  static SchemaViolation of(String pointer, String rule, String detail) {
    return SchemaViolation.newBuilder()
        .setPointer(cut(pointer))
        .setRule(rule)
        .setDetail(cut(detail))
        .build();
  }

  /** Builds the error that rejects an append because of one event. */
  static Error refusal(int event, String type, SchemaViolation violation) {
    String field = "append.events[" + event + "]";
    String message =
        field
            + " ("
            + cut(type)
            + ") breaks the rule \""
            + violation.getRule()
            + "\" at \""
            + violation.getPointer()
            + "\": "
            + violation.getDetail();
    return Errors.invalid(field, message).toBuilder().setViolation(violation).build();
  }

  /** Truncates text to the UTF-8 byte limit, at a character boundary. */
  static String cut(String text) {
    CharBuffer rest = CharBuffer.wrap(text);
    ByteBuffer bytes = ByteBuffer.allocate(MAX_BYTES);
    var _ =
        UTF_8.newEncoder().onMalformedInput(CodingErrorAction.REPLACE).encode(rest, bytes, true);
    return new String(bytes.array(), 0, bytes.position(), UTF_8) + (rest.hasRemaining() ? "…" : "");
  }
}
