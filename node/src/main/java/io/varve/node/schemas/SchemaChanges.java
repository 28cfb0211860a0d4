package io.varve.node.schemas;

import com.google.common.hash.Hashing;
import io.varve.node.leader.LeaderContext;
import io.varve.node.schemas.SchemaRequests.Offered;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.AddSchemaRequest;
import io.varve.proto.v1.AddSchemaResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.EventSchema;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.ListSchemasResponse;
import io.varve.proto.v1.RegisteredSchema;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaScope;
import io.varve.proto.v1.SetSchemaModeRequest;
import io.varve.proto.v1.SetSchemaModeResponse;
import java.util.ArrayList;
import java.util.List;

/** Registers and lists schemas, and sets modes. Thread-safe; blocks its caller. */
public final class SchemaChanges {

  private static final int MAX_PER_SCOPE = 1_000;

  private final LeaderContext leader;
  private final SchemaRecords records;

  public SchemaChanges(LeaderContext leader) {
    this.leader = leader;
    this.records = new SchemaRecords(leader.defaultLog());
  }

  /** Registers a schema. Leader only. */
  public AddSchemaResponse add(AddSchemaRequest request) {
    Offered schema = SchemaRequests.read(request.getSchema());
    String scope = scopeToChange(request.getScope());
    if (records.findUnchanged(scope, schema).isPresent()) {
      return AddSchemaResponse.getDefaultInstance(); // It keeps its dialect.
    }
    SchemaDialect dialect = SchemaRequests.dialect(leader);
    var _ = SchemaRequests.compile(schema, dialect);
    return AddSchemaResponse.newBuilder().setAdded(add(scope, schema, dialect)).build();
  }

  private synchronized boolean add(String scope, Offered schema, SchemaDialect dialect) {
    long revision = records.revision();
    if (records.find(scope, schema.type(), schema.generation()).isPresent()) {
      if (records.findUnchanged(scope, schema).isEmpty()) {
        throw new ErrorException(
            ErrorCode.ERROR_CODE_FAILED_PRECONDITION,
            "generation "
                + schema.generation()
                + " of \""
                + Violations.cut(schema.type())
                + "\" has another schema in "
                + scope
                + ", and a schema never changes: register this one as a new generation");
      }
      return false;
    }
    if (records.all(scope, "").count() >= MAX_PER_SCOPE) {
      throw Fields.invalid(
          "schema",
          "exceeds the limit: a log or a prefix can have at most " + MAX_PER_SCOPE + " schemas");
    }
    leader.requireCapacity();
    leader.append(SchemaRecords.SCHEMAS, revision, SchemaRecords.added(scope, schema, dialect));
    return true;
  }

  /** Sets a scope's mode. Leader only. */
  public SetSchemaModeResponse setMode(SetSchemaModeRequest request) {
    setMode(scopeToChange(request.getScope()), request.getMode());
    return SetSchemaModeResponse.getDefaultInstance();
  }

  private synchronized void setMode(String scope, SchemaMode mode) {
    long revision = records.revision();
    if (records.ownMode(scope) != mode) {
      leader.append(SchemaRecords.SCHEMAS, revision, SchemaRecords.modeSet(scope, mode));
    }
  }

  private String scopeToChange(SchemaScope requested) {
    leader.requireLead();
    return SchemaRequests.scope(leader, requested);
  }

  /** Lists schemas; works on any node. */
  public ListSchemasResponse list(ListSchemasRequest request) {

    leader.catchUp();
    String wanted = SchemaRequests.scope(leader, request.getScope());
    ListSchemasResponse.Builder response =
        ListSchemasResponse.newBuilder().setMode(records.mode(wanted));
    List<String> scopes = SchemaRecords.including(wanted);
    // The page token is a key, which begins with its scope.
    String after = request.getAfter();
    int first = Math.max(0, scopes.indexOf(after.split(" ", 2)[0]));
    for (String scope : scopes.subList(first, scopes.size())) {
      if (response.getSchemasCount() > 0) {
        return response.setNext(scope + " ").build();
      }
      var page = records.page(scope, after.startsWith(scope + " ") ? after : "");
      page.records().forEach(entry -> response.addSchemas(message(entry)));
      if (page.lastKey().isPresent()) {
        return response.setNext(page.lastKey().get()).build();
      }
    }
    return response.build();
  }

  private static RegisteredSchema message(SchemaRecords.Entry entry) {
    return RegisteredSchema.newBuilder()
        .setScope(SchemaRecords.message(entry.scope()))
        .setSchema(
            EventSchema.newBuilder()
                .setType(entry.type())
                .setGeneration(entry.generation())
                .setDefinitionBytes(entry.event().data()))
        .build();
  }

  /**
   * One line for each schema that a log of this name gets from its prefixes, and one for their
   * mode.
   */
  public List<String> inherited(String log) {
    List<String> prefixes =
        SchemaRecords.including(log).stream().filter(scope -> !scope.equals(log)).toList();
    List<String> lines = new ArrayList<>();
    prefixes.stream()
        .flatMap(scope -> records.all(scope, ""))
        .forEach(schema ->
            lines.add(
                "the schema of %s, generation %d, for %s (SHA-256 %.12s)"
                    .formatted(
                        schema.type(),
                        schema.generation(),
                        schema.scope(),
                        Hashing.sha256().hashBytes(schema.event().data().toByteArray()))));
    SchemaMode mode =
        prefixes.isEmpty()
            ? SchemaMode.SCHEMA_MODE_ENFORCE
            : records.mode(prefixes.get(prefixes.size() - 1));
    if (mode != SchemaMode.SCHEMA_MODE_ENFORCE) {
      lines.add(mode + " for its prefix");
    }
    return lines;
  }
}
