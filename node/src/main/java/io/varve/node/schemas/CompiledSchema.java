package io.varve.node.schemas;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import com.networknt.schema.Error;
import com.networknt.schema.FailFastAssertionException;
import com.networknt.schema.Schema;
import com.networknt.schema.path.NodePath;
import io.varve.proto.v1.SchemaViolation;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;

/**
 * A schema that is ready to check payloads. Thread-safe.
 *
 * @param size about how much memory it takes, in units of 50 bytes
 */
record CompiledSchema(Schema schema, int size) {

  /** Returns a payload's first violation. */
  Optional<SchemaViolation> check(String contentType, ByteString data, Steps steps) {
    if (schema.getSchemaNode().booleanValue(false)) {
      return Optional.empty(); // The schema "true" admits any payload, even to a closed log.
    }
    if (!isJson(contentType)) {
      return Optional.of(Violations.of("", Violations.JSON, "is " + contentType + ", not JSON"));
    }
    JsonNode payload;
    try {
      payload = SchemaJsonReader.normalizeNumbers(SchemaJsonReader.read(data));
    } catch (IllegalArgumentException e) {
      return Optional.of(Violations.of("", Violations.JSON, String.valueOf(e.getMessage())));
    }
    return check(payload, steps);
  }

  /** Returns a parsed payload's first violation. */
  Optional<SchemaViolation> check(JsonNode payload, Steps steps) {
    CountedExecution execution = new CountedExecution(steps);
    try {
      steps.count(() -> validate(execution, payload));
    } catch (Steps.Exhausted e) {
      return Optional.of(Violations.of("", Violations.LIMIT, String.valueOf(e.getMessage())));
    }
    List<Error> errors = execution.getErrors();
    return errors.isEmpty() ? Optional.empty() : Optional.of(violation(errors.get(0)));
  }

  private void validate(CountedExecution execution, JsonNode payload) {
    try {
      schema.validate(execution, payload);
    } catch (FailFastAssertionException first) {
      execution.setErrors(List.of(first.getError()));
    }
  }

  private static SchemaViolation violation(Error error) {
    NodePath at = Violations.location(error);
    StringBuilder pointer = new StringBuilder();
    for (int i = 0; i < at.getNameCount(); i++) {
      pointer.append('/').append(at.getName(i).replace("~", "~0").replace("/", "~1"));
    }
    return Violations.of(pointer.toString(), error.getKeyword(), error.getMessage());
  }

  private static boolean isJson(String contentType) {
    int parameters = contentType.indexOf(';');
    String type =
        Ascii.toLowerCase(parameters < 0 ? contentType : contentType.substring(0, parameters))
            .strip();
    return contentType.isEmpty() || type.equals("application/json") || type.endsWith("+json");
  }
}
