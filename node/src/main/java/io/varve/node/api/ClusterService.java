package io.varve.node.api;

import static io.varve.node.api.UnaryAnswers.answer;

import io.grpc.stub.StreamObserver;
import io.varve.node.config.HostAndPort;
import io.varve.node.config.MemberConfig;
import io.varve.node.membership.Administration;
import io.varve.node.removal.Erasure;
import io.varve.node.removal.RuleChanges;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.ActivateRequest;
import io.varve.proto.v1.ActivateResponse;
import io.varve.proto.v1.AddMemberRequest;
import io.varve.proto.v1.AddMemberResponse;
import io.varve.proto.v1.ClusterServiceGrpc;
import io.varve.proto.v1.CreateLogsRequest;
import io.varve.proto.v1.CreateLogsResponse;
import io.varve.proto.v1.DescribeRequest;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.DropLogRequest;
import io.varve.proto.v1.DropLogResponse;
import io.varve.proto.v1.EraseRequest;
import io.varve.proto.v1.EraseResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.GetErasureStatusResponse;
import io.varve.proto.v1.ListRulesRequest;
import io.varve.proto.v1.ListRulesResponse;
import io.varve.proto.v1.NodeReport;
import io.varve.proto.v1.PromoteMemberRequest;
import io.varve.proto.v1.PromoteMemberResponse;
import io.varve.proto.v1.RemoveMemberRequest;
import io.varve.proto.v1.RemoveMemberResponse;
import io.varve.proto.v1.SetRuleRequest;
import io.varve.proto.v1.SetRuleResponse;
import io.varve.proto.v1.TransferLeadershipRequest;
import io.varve.proto.v1.TransferLeadershipResponse;
import io.varve.proto.v1.TrimRequest;
import io.varve.proto.v1.TrimResponse;
import java.util.List;
import java.util.function.Supplier;

/** The cluster's calls. */
final class ClusterService extends ClusterServiceGrpc.ClusterServiceImplBase {

  private final Administration cluster;
  private final Changes changes;
  private final ClientAddresses addresses;
  private final Supplier<NodeReport> self;
  private final ToLeader leader;

  /**
   * Serves them.
   *
   * @param self how this node is itself, for its operators; cheap
   */
  ClusterService(
      Administration cluster,
      Changes changes,
      ClientAddresses addresses,
      Supplier<NodeReport> self,
      ToLeader leader) {
    this.changes = changes;
    this.addresses = addresses;
    this.cluster = cluster;
    this.self = self;
    this.leader = leader;
  }

  @Override
  public void describe(DescribeRequest request, StreamObserver<DescribeResponse> responses) {
    answer(
        responses,
        () -> {
          DescribeResponse.Builder described = cluster.describe().toBuilder().setNode(self.get());
          described
              .getMembersBuilderList()
              .forEach(
                  member -> member.setClientAddress(addresses.told(member.getClientAddress())));
          if (AdmittedCall.current().filter(caller -> !caller.grant().mayUse("")).isPresent()) {
            // Of the default log, which is not this caller's.
            described.clearLogIdentity().clearNode();
            described
                .getMembersBuilderList()
                .forEach(member -> member.clearHead().clearAppliedIndex());
          }
          return described.build();
        });
  }

  @Override
  public void addMember(AddMemberRequest request, StreamObserver<AddMemberResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          requireId("id", request.getId());
          requireAddress("peer_address", request.getPeerAddress());
          requireAddress("client_address", request.getClientAddress());
          if (!request.getPeerAddress().isEmpty()
              && request.getPeerAddress().equalsIgnoreCase(request.getClientAddress())) {
            throw invalid("client_address", "is the peer_address, too; each has a port of its own");
          }
          requireIds(request.getExpectedMembersList());
          MemberConfig member =
              new MemberConfig(
                  request.getId(), request.getPeerAddress(), request.getClientAddress());
          return leader.change(
              here -> {
                here.add(member, request.getListener(), request.getExpectedMembersList());
                return AddMemberResponse.getDefaultInstance();
              },
              there -> there.addMember(request));
        });
  }

  @Override
  public void removeMember(
      RemoveMemberRequest request, StreamObserver<RemoveMemberResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          requireId("id", request.getId());
          requireIds(request.getExpectedMembersList());
          return leader.change(
              here -> {
                here.remove(
                    request.getId(),
                    request.getExpectedMembersList(),
                    request.getEvenWithoutMajority());
                return RemoveMemberResponse.getDefaultInstance();
              },
              there -> there.removeMember(request));
        });
  }

  @Override
  public void promoteMember(
      PromoteMemberRequest request, StreamObserver<PromoteMemberResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          requireId("id", request.getId());
          requireIds(request.getExpectedMembersList());
          return leader.change(
              here -> {
                here.promote(request.getId(), request.getExpectedMembersList());
                return PromoteMemberResponse.getDefaultInstance();
              },
              there -> there.promoteMember(request));
        });
  }

  @Override
  public void transferLeadership(
      TransferLeadershipRequest request, StreamObserver<TransferLeadershipResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          if (!request.getTo().isEmpty()) {
            requireId("to", request.getTo());
          }
          if (!request.getFrom().isEmpty()) {
            requireId("from", request.getFrom());
          }
          return leader.change(
              here ->
                  TransferLeadershipResponse.newBuilder()
                      .setLeaderId(here.transfer(request.getTo(), request.getFrom()))
                      .build(),
              there -> there.transferLeadership(request));
        });
  }

  @Override
  public void activate(ActivateRequest request, StreamObserver<ActivateResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          return leader.change(
              here -> ActivateResponse.newBuilder().setFormatLevel(cluster.activate()).build(),
              there -> there.activate(request));
        });
  }

  @Override
  public void createLogs(CreateLogsRequest request, StreamObserver<CreateLogsResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          LogChanges.check(request);
          return leader.change(
              here -> changes.logs().create(request), there -> there.createLogs(request));
        });
  }

  @Override
  public void dropLog(DropLogRequest request, StreamObserver<DropLogResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          LogChanges.check(request);
          return leader.change(
              here -> changes.logs().drop(request), there -> there.dropLog(request));
        });
  }

  @Override
  public void erase(EraseRequest request, StreamObserver<EraseResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          Erasure.check(request);
          // Only the node that was asked knows the token.
          EraseRequest named =
              AdmittedCall.current()
                  .flatMap(AdmittedCall::tokenName)
                  .map(
                      token ->
                          request.toBuilder()
                              .setBy(
                                  request.getBy().isEmpty()
                                      ? token
                                      : token + " for " + request.getBy())
                              .build())
                  .orElse(request);
          return leader.change(here -> changes.erasure().erase(named), there -> there.erase(named));
        });
  }

  @Override
  public void getErasureStatus(
      GetErasureStatusRequest request, StreamObserver<GetErasureStatusResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          return leader.change(
              here -> changes.status().apply(request), there -> there.getErasureStatus(request));
        });
  }

  @Override
  public void setRule(SetRuleRequest request, StreamObserver<SetRuleResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          RuleChanges.check(request);
          return request.getDryRun()
              ? changes.rules().count(request)
              : leader.change(
                  here -> changes.rules().set(request), there -> there.setRule(request));
        });
  }

  @Override
  public void listRules(ListRulesRequest request, StreamObserver<ListRulesResponse> responses) {
    answer(responses, () -> changes.rules().list(request));
  }

  @Override
  public void trim(TrimRequest request, StreamObserver<TrimResponse> responses) {
    answer(
        responses,
        () -> {
          requireRight();
          return request.getDryRun()
              ? changes.rules().trim(request)
              : leader.change(here -> changes.rules().trim(request), there -> there.trim(request));
        });
  }

  // ---- what is asked ----

  /** Who belongs to the cluster stands in the log, in a source that others may not write to. */
  static void requireRight() {
    if (!GatewayCallers.isGateway()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_PERMISSION_DENIED,
          "with gateway tokens on, only who shows one may change the cluster, and this call carries"
              + " none of this node's tokens");
    }
  }

  private static void requireId(String field, String id) {
    if (!MemberConfig.isId(id)) {
      throw invalid(field, "is '" + id + "', and " + MemberConfig.ID_RULE);
    }
  }

  private static void requireIds(List<String> expected) {
    for (int i = 0; i < expected.size(); i++) {
      requireId("expected_members[" + i + "]", expected.get(i));
    }
  }

  private static void requireAddress(String field, String text) {
    if (text.isEmpty()) {
      return;
    }
    try {
      HostAndPort unused = HostAndPort.parse(text);
    } catch (IllegalArgumentException e) {
      throw invalid(field, "is wrong: " + e.getMessage());
    }
  }

  private static ErrorException invalid(String field, String why) {
    return new ErrorException(Errors.invalid(field, field + " " + why));
  }
}
