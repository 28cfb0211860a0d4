package io.varve.node.api;

import io.varve.node.groups.GroupRequests;
import io.varve.node.groups.Groups;
import io.varve.node.removal.Erasure;
import io.varve.node.removal.RuleChanges;
import io.varve.node.schemas.SchemaChanges;
import io.varve.node.schemas.SchemaTrials;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetErasureStatusResponse;
import java.util.function.Function;

/** What changes logs beside appends. */
public record Changes(
    LogChanges logs,
    Erasure erasure,
    Function<GetErasureStatusRequest, GetErasureStatusResponse> status,
    RuleChanges rules,
    Groups groups,
    GroupRequests groupRequests,
    SchemaChanges schemas,
    SchemaTrials schemaTrials) {}
