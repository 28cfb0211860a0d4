package io.varve.node.rpc;

import io.varve.config.HostAndPort;
import io.varve.node.config.MemberConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.membership.Administration;
import io.varve.node.security.VisibleLogs;
import io.varve.node.wire.Fields;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.v1.ActivateResponse;
import io.varve.proto.v1.AddMemberRequest;
import io.varve.proto.v1.AddMemberResponse;
import io.varve.proto.v1.DescribeResponse;
import io.varve.proto.v1.Member;
import io.varve.proto.v1.NodeReport;
import io.varve.proto.v1.PromoteMemberRequest;
import io.varve.proto.v1.PromoteMemberResponse;
import io.varve.proto.v1.RemoveMemberRequest;
import io.varve.proto.v1.RemoveMemberResponse;
import io.varve.proto.v1.TransferLeadershipRequest;
import io.varve.proto.v1.TransferLeadershipResponse;
import io.varve.sources.LogNames;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Validates and carries out the RPCs about the cluster's members. Thread-safe; blocks its caller.
 */
public final class ClusterAdministration {

  private final Administration cluster;
  private final UnaryOperator<String> advertised;
  private final Supplier<NodeReport> report;

  /**
   * Creates the handlers.
   *
   * @param advertised maps a member's client address to the one that clients get
   * @param report this node's own state; must be cheap
   */
  public ClusterAdministration(
      Administration cluster, UnaryOperator<String> advertised, Supplier<NodeReport> report) {
    this.cluster = cluster;
    this.advertised = advertised;
    this.report = report;
  }

  DescribeResponse describe(VisibleLogs visible) {
    DescribeResponse.Builder response = cluster.describe().toBuilder().setNode(report.get());
    List<Member.Builder> members = response.getMembersBuilderList();
    members.forEach(member -> member.setClientAddress(advertised.apply(member.getClientAddress())));
    if (!visible.test(LogNames.DEFAULT)) {
      response.clearLogIdentity().clearNode().clearStandbys();
      members.forEach(member -> member.clearHead().clearAppliedIndex());
    }
    return response.build();
  }

  String clusterId() {
    return NodeIdentity.uuid(cluster.describe().getClusterId()).toString();
  }

  AddMemberResponse add(AddMemberRequest request) {
    MemberConfig member =
        new MemberConfig(request.getId(), request.getPeerAddress(), request.getClientAddress());
    Belonging wanted =
        request.getListener() ? Belonging.BELONGING_LISTENER : Belonging.BELONGING_VOTER;
    cluster
        .membership()
        .add(
            member,
            request.getStandby() ? Belonging.BELONGING_STANDBY : wanted,
            request.getExpectedMembersList());
    return AddMemberResponse.getDefaultInstance();
  }

  RemoveMemberResponse remove(RemoveMemberRequest request) {
    cluster
        .membership()
        .remove(
            request.getId(), request.getExpectedMembersList(), request.getEvenWithoutMajority());
    return RemoveMemberResponse.getDefaultInstance();
  }

  PromoteMemberResponse promote(PromoteMemberRequest request) {
    cluster.membership().promote(request.getId(), request.getExpectedMembersList());
    return PromoteMemberResponse.getDefaultInstance();
  }

  TransferLeadershipResponse transfer(TransferLeadershipRequest request) {
    String leader = cluster.membership().transfer(request.getTo(), request.getFrom());
    return TransferLeadershipResponse.newBuilder().setLeaderId(leader).build();
  }

  ActivateResponse activate() {
    return ActivateResponse.newBuilder().setFormatLevel(cluster.activate()).build();
  }

  static void check(AddMemberRequest request) {
    checkIds(request.getId(), request.getExpectedMembersList());
    checkAddress("peer_address", request.getPeerAddress());
    checkAddress("client_address", request.getClientAddress());
    if (!request.getPeerAddress().isEmpty()
        && request.getPeerAddress().equalsIgnoreCase(request.getClientAddress())) {
      throw Fields.invalid(
          "client_address", "is the same as peer_address; each needs its own port");
    }
  }

  static void check(TransferLeadershipRequest request) {
    if (!request.getTo().isEmpty()) {
      checkId("to", request.getTo());
    }
    if (!request.getFrom().isEmpty()) {
      checkId("from", request.getFrom());
    }
  }

  static void checkIds(String id, List<String> expected) {
    checkId("id", id);
    for (int i = 0; i < expected.size(); i++) {
      checkId("expected_members[" + i + "]", expected.get(i));
    }
  }

  private static void checkId(String field, String id) {
    if (!MemberConfig.isId(id)) {
      throw Fields.invalid(field, "is '" + id + "', but " + MemberConfig.ID_RULE);
    }
  }

  private static void checkAddress(String field, String text) {
    try {
      if (!text.isEmpty()) {
        var _ = HostAndPort.parse(text);
      }
    } catch (IllegalArgumentException e) {
      throw Fields.invalid(field, "is invalid: " + e.getMessage());
    }
  }
}
