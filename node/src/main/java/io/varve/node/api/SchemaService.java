package io.varve.node.api;

import io.grpc.stub.StreamObserver;
import io.varve.node.schemas.SchemaChanges;
import io.varve.node.schemas.SchemaRequests;
import io.varve.node.schemas.SchemaTrials;
import io.varve.proto.v1.AddSchemaRequest;
import io.varve.proto.v1.AddSchemaResponse;
import io.varve.proto.v1.CheckSchemasRequest;
import io.varve.proto.v1.CheckSchemasResponse;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.ListSchemasResponse;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.SetSchemaModeRequest;
import io.varve.proto.v1.SetSchemaModeResponse;

/** The calls about schemas. All of them block, and are offloaded. */
final class SchemaService extends SchemaServiceGrpc.SchemaServiceImplBase {

  private final SchemaChanges changes;
  private final SchemaTrials trials;
  private final ToLeader leader;

  SchemaService(SchemaChanges changes, SchemaTrials trials, ToLeader leader) {
    this.changes = changes;
    this.trials = trials;
    this.leader = leader;
  }

  @Override
  public void addSchema(AddSchemaRequest request, StreamObserver<AddSchemaResponse> responses) {
    UnaryAnswers.answer(
        responses,
        () -> {
          ClusterService.requireRight();
          SchemaRequests.check(request);
          return leader.call(
              () -> changes.add(request),
              there -> SchemaServiceGrpc.newBlockingStub(there).addSchema(request));
        });
  }

  @Override
  public void setSchemaMode(
      SetSchemaModeRequest request, StreamObserver<SetSchemaModeResponse> responses) {
    UnaryAnswers.answer(
        responses,
        () -> {
          ClusterService.requireRight();
          SchemaRequests.check(request);
          return leader.call(
              () -> changes.setMode(request),
              there -> SchemaServiceGrpc.newBlockingStub(there).setSchemaMode(request));
        });
  }

  @Override
  public void listSchemas(
      ListSchemasRequest request, StreamObserver<ListSchemasResponse> responses) {
    UnaryAnswers.answer(responses, () -> changes.list(request));
  }

  @Override
  public void checkSchemas(
      CheckSchemasRequest request, StreamObserver<CheckSchemasResponse> responses) {
    UnaryAnswers.answer(responses, () -> trials.check(request));
  }
}
