package io.varve.node.rpc;

import io.varve.node.groups.GroupManager;
import io.varve.node.groups.GroupRequests;
import io.varve.node.indexes.IndexCalls;
import io.varve.node.leader.LeaderContext;
import io.varve.node.moves.ImageTransfer;
import io.varve.node.moves.MoveStatus;
import io.varve.node.moves.MoveSteps;
import io.varve.node.removal.Erasure;
import io.varve.node.removal.LogChanges;
import io.varve.node.removal.RelatedLogs;
import io.varve.node.removal.RuleChanges;
import io.varve.node.schemas.SchemaCatalog;
import io.varve.node.schemas.SchemaChanges;
import io.varve.node.schemas.StoredEventValidator;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetErasureStatusResponse;
import io.varve.statemachine.validation.AppendValidator;
import java.util.function.Function;

/** The objects that carry out a node's administrative RPCs. */
public record RpcHandlers(
    LeaderContext leader,
    ClusterAdministration cluster,
    LogChanges logs,
    Erasure erasure,
    Function<GetErasureStatusRequest, GetErasureStatusResponse> erasureStatus,
    RuleChanges rules,
    GroupManager groups,
    GroupRequests groupRequests,
    SchemaChanges schemas,
    StoredEventValidator schemaTrials,
    IndexCalls indexes,
    MoveSteps moves,
    ImageTransfer images,
    MoveStatus moveStatus) {

  /** Creates the handlers from the node's components. */
  public static RpcHandlers of(
      LeaderContext leader,
      ClusterAdministration cluster,
      Function<GetErasureStatusRequest, GetErasureStatusResponse> erasureStatus,
      RuleChanges rules,
      GroupManager groups,
      SchemaCatalog schemas,
      AppendValidator validator) {
    RelatedLogs related = new RelatedLogs(leader);
    SchemaChanges schemaChanges = new SchemaChanges(leader);
    return new RpcHandlers(
        leader,
        cluster,
        new LogChanges(leader, groups::forget),
        new Erasure(leader, related),
        erasureStatus,
        rules,
        groups,
        new GroupRequests(validator),
        schemaChanges,
        new StoredEventValidator(leader, schemas),
        new IndexCalls(leader),
        new MoveSteps(leader, groups, cluster::clusterId),
        new ImageTransfer(leader, groups),
        new MoveStatus(leader, schemaChanges, related));
  }
}
