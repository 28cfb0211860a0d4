package io.varve.node.raft;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.RaftTuning;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;

/**
 * Ratis's gRPC transport with three things more: the leader's log appenders can be reached (there
 * is no other way to tell followers a new commit index before the next heartbeat), votes are on the
 * disk before they count, and followers keep an {@link AppendOrder}. Made by Ratis, by reflection.
 */
final class TrackingRpcType implements RpcType {

  private static final String KEY = "varve.appenders";
  private static final String DISK = "varve.disk";
  private static final String TUNING = "varve.tuning";
  private static final int KEEPALIVE_SECONDS = 30;

  /** How many of the largest messages with entries may wait for the disk. */
  private static final int WAITING_MESSAGES = 4;

  /** Called by reflection. */
  TrackingRpcType() {}

  /**
   * Parameters for a Raft server.
   *
   * @param appenders shall know the server's
   * @param disk has this node's votes before they count
   * @param onConnectionEnded called on a network thread when a peer's connection has ended
   */
  static Parameters parameters(
      ClusterConfig config, LogAppenders appenders, MemberDisk disk, Runnable onConnectionEnded) {
    Parameters parameters = new Parameters();
    config
        .tls()
        .ifPresent(
            node ->
                GrpcConfigKeys.TLS.setConf(
                    parameters, new GrpcTlsConfig(node.own(), node.nodes(), true)));
    DurableVotes votes = new DurableVotes(disk);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (server, types) ->
            // A peer that vanished leaves connections that nobody else closes.
            server
                .keepAliveTime(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
                .keepAliveTimeout(KEEPALIVE_SECONDS, TimeUnit.SECONDS)
                .addTransportFilter(
                    new ServerTransportFilter() {
                      @Override
                      public void transportTerminated(Attributes connection) {
                        onConnectionEnded.run();
                      }
                    })
                .intercept(votes));
    parameters.put(TUNING, config.tuning(), RaftTuning.class);
    parameters.put(DISK, disk, MemberDisk.class);
    parameters.put(KEY, appenders, LogAppenders.class);
    return parameters;
  }

  @Override
  public String name() {
    return getClass().getName();
  }

  @Override
  public GrpcFactory newFactory(Parameters parameters) {
    LogAppenders appenders = parameters.getNonNull(KEY, LogAppenders.class);
    MemberDisk disk = parameters.getNonNull(DISK, MemberDisk.class);
    RaftTuning tuning = parameters.getNonNull(TUNING, RaftTuning.class);
    return new GrpcFactory(parameters) {
      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        long message = GrpcConfigKeys.messageSizeMax(server.getProperties(), size -> {}).getSize();
        return super.newRaftServerRpc(
            AppendOrder.keptBy(
                server,
                new CommitGuard(server, disk),
                new ApplyBacklog(server, tuning.pendingBytes()),
                WAITING_MESSAGES * message));
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState state, FollowerInfo follower) {
        // A new leader makes its senders first: with them its vote for itself begins to count.
        disk.requireDurableVote();
        return new TrackedAppender(server, state, follower, appenders, disk, tuning);
      }
    };
  }
}
