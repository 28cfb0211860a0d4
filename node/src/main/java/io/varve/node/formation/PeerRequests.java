package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.disk.NodeIdentity;
import io.varve.node.membership.FormatLevels;
import io.varve.node.membership.Members;
import io.varve.node.membership.Membership;
import io.varve.node.membership.ReadIndexProvider;
import io.varve.node.membership.SharedSettings;
import io.varve.proto.peer.v1.FoundRequest;
import io.varve.proto.peer.v1.JoinRequest;
import io.varve.proto.peer.v1.JoinResponse;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.peer.v1.PromoteRequest;
import io.varve.proto.peer.v1.ReadIndexRequest;
import io.varve.proto.v1.MemberRole;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/** Handles requests from peers. Thread-safe. */
public final class PeerRequests {

  private final ClusterConfig config;
  private final Members members;
  private final LocalNodeState own;
  private final SharedSettings settings;
  private final BooleanSupplier diskFull;
  private final FoundingSteps founding;
  private final FormationState progress;
  private final ReadIndexProvider reads;
  private final Formation formation;

  PeerRequests(
      ClusterConfig config,
      Members members,
      LocalNodeState own,
      SharedSettings settings,
      BooleanSupplier diskFull,
      FoundingSteps founding,
      FormationState progress,
      ReadIndexProvider reads,
      Formation formation) {
    this.config = config;
    this.members = members;
    this.own = own;
    this.settings = settings;
    this.diskFull = diskFull;
    this.founding = founding;
    this.progress = progress;
    this.reads = reads;
    this.formation = formation;
  }

  /** Returns this node's status. Never blocks. */
  public ProbeResponse probe() {
    Optional<NodeIdentity> identity = progress.identity();
    ProbeResponse.Builder response =
        ProbeResponse.newBuilder()
            .setNodeId(config.nodeId())
            .setClientAddress(config.self().clientAddress())
            .setEmpty(identity.isEmpty())
            .setDiskFull(diskFull.getAsBoolean())
            .setRole(MemberRole.MEMBER_ROLE_WAITING)
            .setHead(own.head())
            .setAppliedIndex(own.appliedIndex())
            .setRoster(members.roster())
            .setFormatLevel(FormatLevels.known(config))
            .putAllSettings(settings.own());
    identity.ifPresent(now -> response.setClusterId(now.clusterIdBytes()));
    formation.diverged().ifPresent(response::setDiverged);
    formation
        .member()
        .ifPresent(member -> {
          response.setRole(member.role()).setTerm(member.term());
          member.leader().ifPresent(response::setLeaderId);
          member.leaderLoss().ifPresent(response::setLeaderLoss);
          response.putAllLinks(member.links(members.otherIds()));
          if (member.leads()) {
            member
                .settledConfiguration()
                .ifPresent(
                    group -> response.addAllGroup(group.voters()).addAllGroup(group.listeners()));
          }
        });
    return response.build();
  }

  void found(FoundRequest request) {
    founding.onFoundRequest(request);
  }

  /** Drops a node's old membership if its disk is empty, or else adds it as a listener. */
  JoinResponse join(JoinRequest request) {
    Membership leading = formation.membership(request.getClusterId());
    MemberConfig asking =
        new MemberConfig(request.getNodeId(), request.getPeerAddress(), request.getClientAddress());
    // The lock prevents a format activation between the check and the membership change.
    synchronized (leading) {
      FormatLevels.requireKnown(request, own.formatLevel());
      if (request.getDiskEmpty()) {
        leading.forget(asking);
        return JoinResponse.getDefaultInstance();
      }
      return JoinResponse.newBuilder().setReadIndex(leading.listen(asking.id())).build();
    }
  }

  void promote(PromoteRequest request) {
    formation.membership().promote(request.getNodeId(), request.getAppliedIndex());
  }

  CompletableFuture<Long> readIndex(ReadIndexRequest request) {
    ByteString asked = request.getClusterId();
    return progress.identity().filter(now -> now.clusterIdBytes().equals(asked)).isPresent()
        ? reads.asLeader()
        : CompletableFuture.failedFuture(
            new IllegalStateException("the request is for another cluster"));
  }

  static RuntimeException starting() {
    return Status.UNAVAILABLE.withDescription("the node is starting").asRuntimeException();
  }
}
