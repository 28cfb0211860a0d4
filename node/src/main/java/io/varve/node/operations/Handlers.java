package io.varve.node.operations;

import io.varve.node.groups.GroupRequests;
import io.varve.node.groups.Groups;
import io.varve.node.leader.Leading;
import io.varve.node.removal.Erasure;
import io.varve.node.removal.LogChanges;
import io.varve.node.removal.RuleChanges;
import io.varve.node.schemas.SchemaCatalog;
import io.varve.node.schemas.SchemaChanges;
import io.varve.node.schemas.SchemaTrials;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetErasureStatusResponse;
import io.varve.statemachine.validation.AppendValidator;
import java.util.function.Function;

/** The objects that carry out a node's administrative RPCs. */
public record Handlers(
    Leading leader,
    ClusterAdministration cluster,
    LogChanges logs,
    Erasure erasure,
    Function<GetErasureStatusRequest, GetErasureStatusResponse> erasureStatus,
    RuleChanges rules,
    Groups groups,
    GroupRequests groupRequests,
    SchemaChanges schemas,
    SchemaTrials schemaTrials) {

  /** Creates the handlers from the node's components. */
  public static Handlers of(
      Leading leader,
      ClusterAdministration cluster,
      Function<GetErasureStatusRequest, GetErasureStatusResponse> erasureStatus,
      Groups groups,
      SchemaCatalog schemas,
      AppendValidator validator) {
    return new Handlers(
        leader,
        cluster,
        new LogChanges(leader, groups::forget),
        new Erasure(leader),
        erasureStatus,
        new RuleChanges(leader),
        groups,
        new GroupRequests(validator),
        new SchemaChanges(leader),
        new SchemaTrials(leader, schemas));
  }
}
