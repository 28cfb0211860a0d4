package io.varve.node.rpc;

import static io.varve.node.rpc.Rpc.Route.ANY_NODE;
import static io.varve.node.rpc.Rpc.Route.LEADER;
import static io.varve.node.rpc.Rpc.Route.LEADER_UNLESS_DRY_RUN;
import static io.varve.node.rpc.Rpc.Route.PRIORITY;

import com.google.common.base.Preconditions;
import io.grpc.MethodDescriptor;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.varve.node.indexes.IndexRequests;
import io.varve.node.moves.MoveRequests;
import io.varve.node.removal.Erasure;
import io.varve.node.removal.ErasureRecord;
import io.varve.node.removal.LogChanges;
import io.varve.node.removal.RuleChanges;
import io.varve.node.schemas.SchemaRequests;
import io.varve.node.security.Grant;
import io.varve.node.security.GroupPermissions;
import io.varve.node.security.Right;
import io.varve.node.security.TokenPermissions;
import io.varve.proto.features.Capability;
import io.varve.proto.peer.v1.PeerServiceGrpc;
import io.varve.proto.v1.BackupServiceGrpc;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.EraseFieldsRequest;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.GroupName;
import io.varve.proto.v1.GroupServiceGrpc;
import io.varve.proto.v1.IndexServiceGrpc;
import io.varve.proto.v1.LogServiceGrpc;
import io.varve.proto.v1.MoveServiceGrpc;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.sources.LogNames;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The policy of every RPC. A node does not start if an RPC has no row. */
public final class RpcTable {

  private static final Map<String, Rpc<?, ?>> ROWS = new HashMap<>();

  static {
    events();
    members();
    logs();
    groups();
    schemas();
    indexes();
    moves();
    internal();
  }

  private RpcTable() {}

  /**
   * The row of a method.
   *
   * @throws IllegalStateException if it has none
   */
  @SuppressWarnings("unchecked") // row() stores each under the name of a method with its types
  public static <Q, A> Rpc<Q, A> of(MethodDescriptor<Q, A> method) {
    Rpc<?, ?> row = ROWS.get(method.getFullMethodName());
    Preconditions.checkState(row != null, "%s has no row in RpcTable", method.getFullMethodName());
    return (Rpc<Q, A>) row;
  }

  private static <Q, A> Rpc<Q, A> row(MethodDescriptor<Q, A> method) {
    Rpc<Q, A> row = new Rpc<>();
    ROWS.put(method.getFullMethodName(), row);
    return row;
  }

  private static void events() {
    row(LogServiceGrpc.getAppendMethod())
        .permit((grant, r) -> TokenPermissions.append(grant, r.getLog(), r.getAppend()));
    // AppendStreamCall checks each append by itself, so that a refusal does not end the stream.
    row(LogServiceGrpc.getAppendStreamMethod())
        .permit((grant, r) -> TokenPermissions.append(grant, r.getLog(), r.getAppend()));
    row(LogServiceGrpc.getGetAppendMethod()).log(r -> r.getLog()).right(Right.APPEND);
    row(LogServiceGrpc.getReadMethod()).log(r -> r.getLog()).permit(TokenPermissions::read);
    row(LogServiceGrpc.getReadBatchMethod()).permit(RpcTable::checkEachRead);
    row(LogServiceGrpc.getSubscribeMethod()).log(r -> r.getLog()).permit(TokenPermissions::read);
    row(LogServiceGrpc.getReadLatestMethod()).log(r -> r.getLog()).permit(TokenPermissions::read);
    row(LogServiceGrpc.getListSourcesMethod())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.read(grant, r.getPrefix(), "prefix"));
    row(LogServiceGrpc.getListTimersMethod())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.read(grant, r.getSource(), "source"));
    row(LogServiceGrpc.getListSharesMethod())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.readShares(grant, r.getUnder(), "under"));
    row(LogServiceGrpc.getCheckShareMethod())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.readShares(grant, r.getSource(), "source"));
    // Not bound to a log: the caller's logs are in another cluster.
    row(LogServiceGrpc.getCheckRevocationMethod())
        .permit((grant, r) -> TokenPermissions.readAllOr(grant, Right.SHARE));
    // Needs no right: a writer learns the version from a conflict anyway.
    row(LogServiceGrpc.getGetSourceMethod())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.source(grant, r.getSource(), "source"));
    row(LogServiceGrpc.getGetHeadMethod()).log(r -> r.getLog());
    row(LogServiceGrpc.getGetPositionMethod()).log(r -> r.getLog()).right(Right.READ);
    row(LogServiceGrpc.getGetChainHashMethod()).log(r -> r.getLog()).right(Right.READ);
    row(LogServiceGrpc.getGetOriginMethod()).log(r -> r.getLog()).right(Right.GATEWAY);
    row(LogServiceGrpc.getListLogsMethod()).anyToken();
    row(LogServiceGrpc.getWatchLogsMethod()).anyToken();
  }

  private static void members() {
    // Open to every token, because clients use it to discover the leader.
    row(ClusterServiceGrpc.getDescribeMethod())
        .anyToken()
        .run(PRIORITY, (node, r, logs) -> node.cluster().describe(logs));
    row(ClusterServiceGrpc.getAddMemberMethod())
        .right(Right.ADMINISTER)
        .validate((node, r) -> ClusterAdministration.check(r))
        .audit()
        .run(
            LEADER,
            (node, r, logs) -> {
              if (r.getStandby()) {
                node.leader().requireLevel(Capability.STANDBYS);
              }
              return node.cluster().add(r);
            });
    row(ClusterServiceGrpc.getRemoveMemberMethod())
        .right(Right.ADMINISTER)
        .validate(
            (node, r) -> ClusterAdministration.checkIds(r.getId(), r.getExpectedMembersList()))
        .audit()
        .run(LEADER, (node, r, logs) -> node.cluster().remove(r));
    row(ClusterServiceGrpc.getPromoteMemberMethod())
        .right(Right.ADMINISTER)
        .validate(
            (node, r) -> ClusterAdministration.checkIds(r.getId(), r.getExpectedMembersList()))
        .audit()
        .run(LEADER, (node, r, logs) -> node.cluster().promote(r));
    row(ClusterServiceGrpc.getTransferLeadershipMethod())
        .right(Right.ADMINISTER)
        .validate((node, r) -> ClusterAdministration.check(r))
        .audit()
        .run(LEADER, (node, r, logs) -> node.cluster().transfer(r));
    row(ClusterServiceGrpc.getActivateMethod())
        .right(Right.ADMINISTER)
        .audit()
        .run(LEADER, (node, r, logs) -> node.cluster().activate());
  }

  private static void logs() {
    row(ClusterServiceGrpc.getCreateLogsMethod())
        .right(Right.CREATE_LOGS)
        .permit(TokenPermissions::create)
        .validate((node, r) -> LogChanges.check(r))
        .requires(Capability.LOGS)
        .audit()
        .run(LEADER, (node, r, logs) -> node.logs().create(r));
    row(ClusterServiceGrpc.getDropLogMethod())
        .changes(r -> r.getName())
        .right(Right.DROP_LOGS)
        .log(r -> r.getName())
        .validate((node, r) -> LogChanges.check(r))
        .audit()
        .run(LEADER, (node, r, logs) -> node.logs().drop(r));
    row(ClusterServiceGrpc.getEraseMethod())
        .changes(r -> r.getLog())
        .log(r -> r.getLog())
        .right(Right.ERASE)
        .validate((node, r) -> Erasure.check(r))
        .requires(Capability.ERASURE)
        .dryRun(r -> r.getDryRun())
        .attribute(Erasure::attributed)
        .audit(r -> EraseRequest.newBuilder().setLog(r.getLog()).build())
        .run(
            LEADER,
            (node, r, logs) -> node.groups().withBlockedGroups(r, node.erasure().erase(r, logs)));
    row(ClusterServiceGrpc.getEraseFieldsMethod())
        .changes(r -> r.getLog())
        .log(r -> r.getLog())
        .right(Right.ERASE)
        .validate((node, r) -> Erasure.check(r))
        .requires(Capability.FIELD_ERASURE)
        .dryRun(r -> r.getDryRun())
        .attribute(Erasure::attributed)
        .audit(r -> EraseFieldsRequest.newBuilder().setLog(r.getLog()).build())
        .run(
            LEADER,
            (node, r, logs) -> node.groups().withBlockedGroups(r, node.erasure().erase(r, logs)));
    row(ClusterServiceGrpc.getGetErasureStatusMethod())
        .right(Right.ERASE)
        .run(
            LEADER,
            (node, r, logs) -> node.moveStatus().withCopies(node.erasureStatus().apply(r), logs));
    row(ClusterServiceGrpc.getSetRuleMethod())
        .changes(r -> r.getLog())
        .log(r -> r.getLog())
        .right(Right.RULES)
        .validate((node, r) -> RuleChanges.check(r))
        .requires(Capability.RETENTION)
        .dryRun(r -> r.getDryRun())
        .audit()
        .run(LEADER_UNLESS_DRY_RUN, (node, r, logs) -> node.rules().set(r));
    row(ClusterServiceGrpc.getListRulesMethod())
        .reads(r -> r.getLog())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.readAllOr(grant, Right.RULES))
        .run(ANY_NODE, (node, r, logs) -> node.rules().list(r));
    row(ClusterServiceGrpc.getTrimMethod())
        .changes(r -> r.getLog())
        .log(r -> r.getLog())
        .right(Right.RULES)
        .validate((node, r) -> RuleChanges.check(r))
        .requires(Capability.RETENTION)
        .dryRun(r -> r.getDryRun())
        .audit(r -> r.toBuilder().setSource(redact(r.getLog(), r.getSource())).build())
        .run(LEADER_UNLESS_DRY_RUN, (node, r, logs) -> node.rules().trim(r));
    row(ClusterServiceGrpc.getSetTimersPausedMethod())
        .changes(r -> r.getLog())
        .log(r -> r.getLog())
        .right(Right.RULES)
        .requires(Capability.PAUSED_TIMERS)
        .audit()
        .run(LEADER, (node, r, logs) -> node.logs().setTimersPaused(r));
  }

  private static void groups() {
    row(GroupServiceGrpc.getCreateGroupMethod())
        .changes(r -> r.getGroup().getName().getLog())
        .permit((grant, r) -> GroupPermissions.all(grant, r.getGroup().getName()))
        .validate((node, r) -> node.groupRequests().check(r))
        .requires(Capability.GROUPS)
        .audit()
        .run(LEADER, (node, r, logs) -> node.groups().create(r));
    row(GroupServiceGrpc.getUpdateGroupMethod())
        .changes(r -> r.getGroup().getName().getLog())
        .permit((grant, r) -> GroupPermissions.all(grant, r.getGroup().getName()))
        .validate((node, r) -> node.groupRequests().check(r))
        .requires(Capability.GROUPS)
        .audit()
        .run(LEADER, (node, r, logs) -> node.groups().update(r));
    row(GroupServiceGrpc.getDeleteGroupMethod())
        .changes(r -> r.getGroup().getLog())
        .permit((grant, r) -> GroupPermissions.all(grant, r.getGroup()))
        .validate((node, r) -> node.groupRequests().check(r))
        .requires(Capability.GROUPS)
        .audit()
        .run(LEADER, (node, r, logs) -> node.groups().delete(r));
    row(GroupServiceGrpc.getListGroupsMethod())
        .reads(r -> r.getOfLog())
        .permit((grant, r) -> GroupPermissions.list(grant, r.getOfLog()))
        .validate((node, r) -> node.groupRequests().check(r))
        .run(ANY_NODE, (node, r, logs) -> node.groups().list(r, logs.ofToken()));
    row(GroupServiceGrpc.getDescribeGroupMethod())
        .reads(r -> r.getGroup().getLog())
        .permit((grant, r) -> GroupPermissions.describe(grant, r.getGroup()))
        .validate((node, r) -> node.groupRequests().check(r))
        .requires(Capability.GROUPS)
        .run(LEADER, (node, r, logs) -> node.groups().describe(r, logs));
    row(GroupServiceGrpc.getRewindGroupMethod())
        .changes(r -> r.getGroup().getLog())
        .group(Right.GROUPS, r -> r.getGroup())
        .validate((node, r) -> node.groupRequests().check(r))
        .requires(Capability.GROUPS)
        .audit()
        .run(LEADER, (node, r, logs) -> node.groups().rewind(r, logs));
    row(GroupServiceGrpc.getResumeSourcesMethod())
        .changes(r -> r.getGroup().getLog())
        .group(Right.GROUPS, r -> r.getGroup())
        .validate((node, r) -> node.groupRequests().check(r))
        .requires(Capability.GROUPS)
        .audit(r ->
            r.hasSource()
                ? r.toBuilder().setSource(redact(r.getGroup(), r.getSource())).build()
                : r)
        .run(LEADER, (node, r, logs) -> node.groups().resume(r, logs));
    row(GroupServiceGrpc.getSkipEventsMethod())
        .changes(r -> r.getGroup().getLog())
        .group(Right.GROUPS, r -> r.getGroup())
        .validate((node, r) -> node.groupRequests().check(r))
        .requires(Capability.GROUPS)
        .audit(r -> r.toBuilder().setSource(redact(r.getGroup(), r.getSource())).build())
        .run(LEADER, (node, r, logs) -> node.groups().skip(r, logs));
    row(GroupServiceGrpc.getConsumeMethod())
        .permit((grant, r) ->
            r.hasJoin()
                ? GroupPermissions.some(grant, Right.CONSUME, r.getJoin().getGroup())
                : Optional.empty());
    row(GroupServiceGrpc.getFetchMethod()).group(Right.CONSUME, r -> r.getJoin().getGroup());
    row(GroupServiceGrpc.getAnswerDeliveriesMethod()).group(Right.CONSUME, r -> r.getGroup());
  }

  private static void schemas() {
    row(SchemaServiceGrpc.getAddSchemaMethod())
        .changes(r -> r.getScope().getLog())
        .permit((grant, r) -> TokenPermissions.schemaScope(grant, r.getScope()))
        .right(Right.SCHEMAS)
        .validate((node, r) -> SchemaRequests.check(r))
        .requires(Capability.SCHEMAS)
        .audit()
        .run(LEADER, (node, r, logs) -> node.schemas().add(r));
    row(SchemaServiceGrpc.getSetSchemaModeMethod())
        .changes(r -> r.getScope().getLog())
        .permit((grant, r) -> TokenPermissions.schemaScope(grant, r.getScope()))
        .right(Right.SCHEMAS)
        .validate((node, r) -> SchemaRequests.check(r))
        .requires(Capability.SCHEMAS)
        .audit()
        .run(LEADER, (node, r, logs) -> node.schemas().setMode(r));
    row(SchemaServiceGrpc.getListSchemasMethod())
        .reads(r -> r.getScope().getLog())
        .permit((grant, r) -> TokenPermissions.schemaScope(grant, r.getScope()))
        .permit((grant, r) -> TokenPermissions.readAllOr(grant, Right.SCHEMAS))
        .validate((node, r) -> SchemaRequests.check(r))
        .run(ANY_NODE, (node, r, logs) -> node.schemas().list(r));
    // The result reveals what events hold.
    row(SchemaServiceGrpc.getCheckSchemasMethod())
        .reads(r -> r.getLog())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.readAll(grant))
        .run(ANY_NODE, (node, r, logs) -> node.schemaTrials().check(r));
  }

  private static void indexes() {
    row(IndexServiceGrpc.getCreateIndexMethod())
        .changes(r -> r.getLog())
        .log(r -> r.getLog())
        .right(Right.INDEXES)
        .validate((node, r) -> IndexRequests.check(r))
        .requires(Capability.INDEXES)
        .audit()
        .run(LEADER, (node, r, logs) -> node.indexes().create(r));
    row(IndexServiceGrpc.getDropIndexMethod())
        .changes(r -> r.getLog())
        .log(r -> r.getLog())
        .right(Right.INDEXES)
        .validate((node, r) -> IndexRequests.check(r))
        .requires(Capability.INDEXES)
        .audit()
        .run(LEADER, (node, r, logs) -> node.indexes().drop(r));
    row(IndexServiceGrpc.getListIndexesMethod())
        .reads(r -> r.getLog())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.readAllOr(grant, Right.INDEXES))
        .run(ANY_NODE, (node, r, logs) -> node.indexes().list(r));
    row(IndexServiceGrpc.getMatchFieldsMethod())
        .reads(r -> r.getLog())
        .log(r -> r.getLog())
        .permit((grant, r) -> TokenPermissions.readAllOr(grant, Right.INDEXES))
        .validate((node, r) -> IndexRequests.check(r))
        .run(ANY_NODE, (node, r, logs) -> node.indexes().match(r));
  }

  private static void moves() {
    row(MoveServiceGrpc.getListMovesMethod())
        .anyToken()
        .run(ANY_NODE, (node, r, logs) -> node.moveStatus().list(logs));
    row(MoveServiceGrpc.getDescribeMoveMethod())
        .log(r -> r.getLog())
        .right(Right.ADMINISTER)
        .validate((node, r) -> MoveRequests.checkLog(r.getLog()))
        .requires(Capability.MOVES)
        .run(ANY_NODE, (node, r, logs) -> node.moveStatus().describe(r));
    row(MoveServiceGrpc.getAdvanceMoveMethod())
        .log(r -> r.getLog())
        .right(Right.ADMINISTER)
        .validate((node, r) -> MoveRequests.check(r))
        .requires(Capability.MOVES)
        .audit(r -> r.toBuilder().clearPeerMove().build())
        .run(LEADER, (node, r, logs) -> node.moves().advance(r));
    row(MoveServiceGrpc.getReadLogImageMethod())
        .log(r -> r.getLog())
        .right(Right.ADMINISTER)
        .validate((node, r) -> MoveRequests.check(r))
        .requires(Capability.MOVES)
        .run(LEADER, (node, r, logs) -> node.images().read(r));
    row(MoveServiceGrpc.getWriteLogImageMethod())
        .log(r -> r.getLog())
        .right(Right.ADMINISTER)
        .validate((node, r) -> MoveRequests.check(r))
        .requires(Capability.MOVES)
        .run(LEADER, (node, r, logs) -> node.images().write(r));
  }

  private static void internal() {
    row(BackupServiceGrpc.getCopyStoreMethod()).right(Right.BACKUP).priority();
    row(BackupServiceGrpc.getNoteBackupMethod()).right(Right.BACKUP).audit().priority();
    row(PeerServiceGrpc.getProbeMethod()).forNodes();
    row(PeerServiceGrpc.getFoundMethod()).forNodes();
    row(PeerServiceGrpc.getJoinMethod()).forNodes();
    row(PeerServiceGrpc.getPromoteMethod()).forNodes();
    row(PeerServiceGrpc.getReadIndexMethod()).forNodes();
    row(ServerReflectionGrpc.getServerReflectionInfoMethod()).anyToken();
  }

  private static Optional<Error> checkEachRead(Grant grant, ReadBatchRequest batch) {
    return batch.getReadsList().stream()
        .map(read ->
            read.hasSource()
                ? of(LogServiceGrpc.getGetSourceMethod()).checkPermission(grant, read.getSource())
                : of(LogServiceGrpc.getReadMethod()).checkPermission(grant, read.getEvents()))
        .flatMap(Optional::stream)
        .findFirst();
  }

  /** The audit log is in the default log, whose readers must not learn another log's sources. */
  private static String redact(String log, String source) {
    return LogNames.isDefault(log) ? source : "sha256:" + ErasureRecord.digest(log, source);
  }

  private static String redact(GroupName group, String source) {
    boolean ofPrefix = group.getLog().isEmpty() && !group.getLogPrefix().isEmpty();
    return redact(ofPrefix ? group.getLogPrefix() + "*" : group.getLog(), source);
  }
}
