package io.varve.node.schemas;

import io.grpc.Status;
import io.varve.node.membership.RosterLog;
import io.varve.node.removal.Leading;
import io.varve.node.schemas.SchemaRequests.Offered;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.AddSchemaRequest;
import io.varve.proto.v1.AddSchemaResponse;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.EventSchema;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.ListSchemasResponse;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.RegisteredSchema;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaScope;
import io.varve.proto.v1.SetSchemaModeRequest;
import io.varve.proto.v1.SetSchemaModeResponse;
import io.varve.statemachine.Outcome;
import io.varve.statemachine.StoredEvent;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Registers and lists schemas, and sets modes. Thread-safe; blocks its caller. */
public final class SchemaChanges {

  private static final int MOST_OF_A_SCOPE = 1_000;

  private final Leading leader;
  private final SchemaLog records;

  /** Changes nothing yet. */
  public SchemaChanges(Leading leader) {
    this.leader = leader;
    this.records = new SchemaLog(leader.defaultLog());
  }

  /** On the leader. */
  public AddSchemaResponse add(AddSchemaRequest request) {
    Offered schema = SchemaRequests.read(request.getSchema());
    String scope = scopeToChange(request.getScope());
    return AddSchemaResponse.newBuilder().setAdded(add(scope, schema)).build();
  }

  private synchronized boolean add(String scope, Offered schema) {
    long revision = records.revision();
    Optional<StoredEvent> before = records.find(scope, schema.type(), schema.generation());
    if (before.isPresent()) {
      if (!StrictJson.read(before.get().data()).equals(schema.document())) {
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
    AtomicInteger registered = new AtomicInteger();
    records.forEach(scope, "", entry -> registered.incrementAndGet());
    if (registered.get() >= MOST_OF_A_SCOPE) {
      throw Fields.invalid(
          "schema", "is one too many: a log or a prefix has at most " + MOST_OF_A_SCOPE);
    }
    leader.requireRoom();
    write(SchemaLog.added(scope, schema.type(), schema.generation(), schema.document()), revision);
    return true;
  }

  /** On the leader. */
  public SetSchemaModeResponse setMode(SetSchemaModeRequest request) {
    setMode(scopeToChange(request.getScope()), request.getMode());
    return SetSchemaModeResponse.getDefaultInstance();
  }

  private synchronized void setMode(String scope, SchemaMode mode) {
    long revision = records.revision();
    if (records.ownMode(scope) != mode) {
      write(SchemaLog.modeSet(scope, mode), revision);
    }
  }

  private String scopeToChange(SchemaScope requested) {
    leader.requireLead();
    String scope = SchemaRequests.scope(leader, requested);
    leader.requireLevel();
    return scope;
  }

  /**
   * The expected version fences a change whose caller has given up, and which is still on its way.
   */
  private void write(NewEvent record, long revision) {
    Append.Builder append = Append.newBuilder().addEvents(record);
    append
        .addConditionsBuilder()
        .getExpectedVersionBuilder()
        .setSource(SchemaLog.SOURCE)
        .setExactly(revision);
    List<Outcome> outcomes = leader.replicate(RosterLog.command(append, leader.now()).toBuilder());
    if (!(outcomes.get(0) instanceof Outcome.Appended)) {
      throw Status.UNAVAILABLE
          .withDescription("another change of schemas came first; repeat this one")
          .asRuntimeException();
    }
    leader.announceCommit();
  }

  /** On any node. */
  public ListSchemasResponse list(ListSchemasRequest request) {
    SchemaRequests.check(request);
    leader.catchUp();
    String wanted = SchemaRequests.scope(leader, request.getScope());
    ListSchemasResponse.Builder response =
        ListSchemasResponse.newBuilder().setMode(records.mode(wanted));
    List<String> scopes = SchemaLog.including(wanted);
    // A page ends with a key, which begins with its scope.
    String after = request.getAfter();
    int first = Math.max(0, scopes.indexOf(after.split(" ", 2)[0]));
    for (String scope : scopes.subList(first, scopes.size())) {
      if (response.getSchemasCount() > 0) {
        return response.setNext(scope + " ").build();
      }
      SchemaLog.Page page = records.page(scope, after.startsWith(scope + " ") ? after : "");
      page.entries().forEach(entry -> response.addSchemas(message(entry)));
      if (page.lastKey().isPresent()) {
        return response.setNext(page.lastKey().get()).build();
      }
    }
    return response.build();
  }

  private static RegisteredSchema message(SchemaLog.Entry entry) {
    return RegisteredSchema.newBuilder()
        .setScope(SchemaLog.message(entry.scope()))
        .setSchema(
            EventSchema.newBuilder()
                .setType(entry.type())
                .setGeneration(entry.generation())
                .setDefinitionBytes(entry.event().data()))
        .build();
  }
}
