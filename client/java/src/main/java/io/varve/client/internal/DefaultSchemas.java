package io.varve.client.internal;

import io.varve.client.EventSchema;
import io.varve.client.RegisteredSchema;
import io.varve.client.SchemaCheck;
import io.varve.client.SchemaMode;
import io.varve.client.Schemas;
import io.varve.client.UnimplementedException;
import io.varve.client.internal.transport.Convert;
import io.varve.proto.v1.AddSchemaRequest;
import io.varve.proto.v1.CheckSchemasRequest;
import io.varve.proto.v1.CheckSchemasResponse;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.ListSchemasResponse;
import io.varve.proto.v1.SchemaScope;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.SetSchemaModeRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Implements {@link Schemas} with the schema service's RPCs. */
final class DefaultSchemas implements Schemas {

  private static final String MODE_PREFIX = "SCHEMA_MODE_";
  private static final int MAX_EXAMPLES = 100;

  private final BlockingCalls calls;
  private final SchemaScope scope;

  DefaultSchemas(BlockingCalls calls, SchemaScope scope) {
    this.calls = calls;
    this.scope = scope;
  }

  @Override
  public Schemas ofPrefix(String logPrefix) {
    if (logPrefix.isEmpty()) {
      throw new IllegalArgumentException("the log prefix must not be empty");
    }
    return new DefaultSchemas(
        calls.ofPrefix(), SchemaScope.newBuilder().setLogPrefix(logPrefix).build());
  }

  @Override
  public boolean add(EventSchema schema) {
    return calls
        .call(
            SchemaServiceGrpc.getAddSchemaMethod(),
            AddSchemaRequest.newBuilder().setScope(scope).setSchema(message(schema)).build())
        .getAdded();
  }

  @Override
  public void setMode(SchemaMode mode) {
    setMode(io.varve.proto.v1.SchemaMode.valueOf(MODE_PREFIX + mode.name()));
  }

  private void setMode(io.varve.proto.v1.SchemaMode mode) {
    var _ =
        calls.call(
            SchemaServiceGrpc.getSetSchemaModeMethod(),
            SetSchemaModeRequest.newBuilder().setScope(scope).setMode(mode).build());
  }

  @Override
  public void clearMode() {
    setMode(io.varve.proto.v1.SchemaMode.SCHEMA_MODE_UNSPECIFIED);
  }

  @Override
  public SchemaMode mode() {
    return switch (page("").getMode()) {
      case SCHEMA_MODE_OFF -> SchemaMode.OFF;
      case SCHEMA_MODE_WARN -> SchemaMode.WARN;
      case SCHEMA_MODE_ENFORCE -> SchemaMode.ENFORCE;
      case SCHEMA_MODE_CLOSED -> SchemaMode.CLOSED;
      case SCHEMA_MODE_UNSPECIFIED, UNRECOGNIZED ->
          throw new UnimplementedException("the log's schema mode is unknown to this client");
    };
  }

  @Override
  public List<RegisteredSchema> list() {
    List<RegisteredSchema> schemas = new ArrayList<>();
    String after = "";
    do {
      ListSchemasResponse page = page(after);
      for (var one : page.getSchemasList()) {
        var schema = one.getSchema();
        String prefix = one.getScope().getLogPrefix();
        schemas.add(
            new RegisteredSchema(
                new EventSchema(schema.getType(), schema.getGeneration(), schema.getDefinition()),
                prefix.isEmpty() ? one.getScope().getLog() : prefix,
                !prefix.isEmpty()));
      }
      after = page.getNext();
    } while (!after.isEmpty());
    return List.copyOf(schemas);
  }

  private ListSchemasResponse page(String after) {
    return calls.call(
        SchemaServiceGrpc.getListSchemasMethod(),
        ListSchemasRequest.newBuilder().setScope(scope).setAfter(after).build());
  }

  @Override
  public SchemaCheck check() {
    return checkAll(Optional.empty());
  }

  @Override
  public SchemaCheck check(EventSchema schema) {
    return checkAll(Optional.of(schema));
  }

  /** Stops at the initial head; otherwise the check might never catch up with writers. */
  private SchemaCheck checkAll(Optional<EventSchema> schema) {
    CheckSchemasResponse.Builder sum = call(schema, 0).toBuilder();
    while (sum.getNextAfter() != 0 && sum.getNextAfter() < sum.getHead()) {
      CheckSchemasResponse part = call(schema, sum.getNextAfter());
      sum.setChecked(sum.getChecked() + part.getChecked())
          .setInvalid(sum.getInvalid() + part.getInvalid())
          .setWithoutSchema(sum.getWithoutSchema() + part.getWithoutSchema())
          .addAllExamples(
              part.getExamplesList().stream().limit(MAX_EXAMPLES - sum.getExamplesCount()).toList())
          .setNextAfter(part.getNextAfter());
    }
    return result(sum.clearNextAfter().build());
  }

  @Override
  public SchemaCheck checkPart(Optional<EventSchema> schema, long afterPosition) {
    return result(call(schema, afterPosition));
  }

  private CheckSchemasResponse call(Optional<EventSchema> schema, long afterPosition) {
    if (!scope.getLogPrefix().isEmpty()) {
      throw new IllegalStateException(
          "events can be checked in only one log at a time: use client.log(name).schemas()");
    }
    CheckSchemasRequest.Builder request =
        CheckSchemasRequest.newBuilder().setLog(scope.getLog()).setAfterPosition(afterPosition);
    schema.map(DefaultSchemas::message).ifPresent(request::setSchema);
    return calls.call(SchemaServiceGrpc.getCheckSchemasMethod(), request.build());
  }

  private static SchemaCheck result(CheckSchemasResponse response) {
    return new SchemaCheck(
        response.getChecked(),
        response.getInvalid(),
        response.getWithoutSchema(),
        response.getExamplesList().stream()
            .map(one ->
                new SchemaCheck.InvalidEvent(
                    one.getPosition(),
                    one.getSource(),
                    one.getType(),
                    Convert.violation(one.getViolation())))
            .toList(),
        response.getNextAfter() == 0
            ? OptionalLong.empty()
            : OptionalLong.of(response.getNextAfter()));
  }

  private static io.varve.proto.v1.EventSchema message(EventSchema schema) {
    return io.varve.proto.v1.EventSchema.newBuilder()
        .setType(schema.type())
        .setGeneration(schema.generation())
        .setDefinition(schema.definition())
        .build();
  }
}
