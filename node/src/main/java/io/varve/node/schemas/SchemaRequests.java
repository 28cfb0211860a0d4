package io.varve.node.schemas;

import io.varve.node.leader.LeaderContext;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Fields;
import io.varve.proto.features.Capability;
import io.varve.proto.v1.AddSchemaRequest;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.EventSchema;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaScope;
import io.varve.proto.v1.SetSchemaModeRequest;
import io.varve.sources.LogNames;
import io.varve.sources.SystemType;
import io.varve.statemachine.LogReader;
import tools.jackson.databind.JsonNode;

/** Refuses malformed requests about schemas, naming the field and the limit. */
public final class SchemaRequests {

  private static final int MAX_TYPE_BYTES = 512;
  private static final int MAX_DEFINITION_BYTES = 64 << 10;
  private static final int MAX_AFTER_BYTES = 1_024;
  private static final String DEFINITION = "schema.definition";

  /** A request's parsed schema. */
  record Offered(String type, int generation, JsonNode document) {}

  private SchemaRequests() {}

  /** Refuses a malformed request. */
  public static void check(AddSchemaRequest request) {
    check(request.getScope());
    if (!request.hasSchema()) {
      throw Fields.invalid("schema", "is required");
    }
    var _ = read(request.getSchema());
  }

  /** Refuses a malformed request. */
  public static void check(SetSchemaModeRequest request) {
    check(request.getScope());
    if (request.getMode() == SchemaMode.UNRECOGNIZED) {
      throw Fields.invalid("mode", "is " + request.getModeValue() + "; it must be 0 to 4");
    }
  }

  public static void check(ListSchemasRequest request) {
    check(request.getScope());
    Fields.requireAtMost("after", request.getAfterBytes().size(), MAX_AFTER_BYTES, "bytes");
  }

  private static void check(SchemaScope scope) {
    String prefix = scope.getLogPrefix();
    if (prefix.isEmpty()) {
      return;
    }
    if (!LogNames.isName(prefix) || LogNames.isSystem(prefix) || !LogNames.isPrefix(prefix)) {
      throw Fields.invalid(
          "scope.log_prefix",
          "is not a valid log prefix: it must be "
              + LogNames.RULE
              + ", ending in '.', '-' or '_' and not beginning with '_'");
    }
    if (!scope.getLog().isEmpty()) {
      throw Fields.invalid("scope.log_prefix", "is set, and so is scope.log: name one of them");
    }
  }

  /** Parses the field {@code schema}. */
  static Offered read(EventSchema schema) {
    String type = schema.getType();
    Fields.requireAtMost("schema.type", schema.getTypeBytes().size(), MAX_TYPE_BYTES, "bytes");
    if (type.isEmpty() || type.indexOf(0) >= 0 || SystemType.isSystem(type)) {
      throw Fields.invalid(
          "schema.type", "is empty, has a NUL, or is a type that only Varve writes");
    }
    if (schema.getGeneration() < 0) {
      throw Fields.invalid(
          "schema.generation",
          "is "
              + Integer.toUnsignedString(schema.getGeneration())
              + "; the limit is "
              + Integer.MAX_VALUE);
    }
    Fields.requireAtMost(
        DEFINITION, schema.getDefinitionBytes().size(), MAX_DEFINITION_BYTES, "bytes");
    try {
      JsonNode document = SchemaJsonReader.read(schema.getDefinitionBytes());
      return new Offered(type, Math.max(1, schema.getGeneration()), document);
    } catch (IllegalArgumentException e) {
      throw Fields.invalid(DEFINITION, reason(e));
    }
  }

  /** The dialect of a schema that is registered now. The node must have caught up. */
  static SchemaDialect dialect(LeaderContext node) {
    return Capability.SCHEMA_DIALECTS.isIn(node.defaultLog().formatLevel())
        ? SchemaDialect.ECMASCRIPT
        : SchemaDialect.RE2;
  }

  /** Compiles a new schema. Fails with FAILED_PRECONDITION if only the format level is too low. */
  static CompiledSchema compile(Offered schema, SchemaDialect dialect) {
    try {
      return SchemaCompiler.compileNew(schema.document(), dialect);
    } catch (IllegalArgumentException e) {
      if (dialect == SchemaDialect.ECMASCRIPT) {
        throw Fields.invalid(DEFINITION, reason(e));
      }
      var _ = compile(schema, SchemaDialect.ECMASCRIPT);
      throw new ErrorException(
          ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
          DEFINITION
              + " needs format level "
              + Capability.SCHEMA_DIALECTS.level()
              + " (varve cluster activate); below that level it "
              + reason(e));
    }
  }

  private static String reason(IllegalArgumentException e) {
    return Violations.cut(String.valueOf(e.getMessage()));
  }

  /** Returns a log's reader, or fails with LOG_NOT_FOUND. */
  static LogReader log(LeaderContext node, String field, String name) {
    return node.readable(name)
        .orElseThrow(
            () -> new ErrorException(Errors.noLog(name).toBuilder().setField(field).build()));
  }

  /** The scope that a request names, as {@link SchemaRecords} writes it. A log must exist. */
  static String scope(LeaderContext node, SchemaScope scope) {
    if (scope.getLogPrefix().isEmpty()) {
      var _ = log(node, "scope.log", scope.getLog());
    }
    return SchemaRecords.scope(scope);
  }
}
