package io.varve.node.raft;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.RaftTuning;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.grpc.GrpcTlsConfig;
import org.apache.ratis.grpc.server.GrpcServices;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.server.leader.LeaderState;
import org.apache.ratis.server.leader.LogAppender;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.apache.ratis.thirdparty.io.grpc.ServerTransportFilter;
import org.apache.ratis.util.TimeDuration;

/**
 * Extends Ratis's gRPC transport with {@link TrackedAppender} (the only way to send a commit index
 * before the next heartbeat), {@link DurableVotes} and {@link AppendOrder}.
 */
final class TrackingRpcType implements RpcType {

  private static final String KEY = "varve.appenders";
  private static final String DISK = "varve.disk";
  private static final String DELAYS = "varve.delays";
  private static final String TUNING = "varve.tuning";
  private static final int KEEPALIVE_SECONDS = 30;
  private static final TimeDuration VOTE_TIMEOUT =
      TimeDuration.valueOf(ElectionTimeouts.MAX_MILLIS, TimeUnit.MILLISECONDS);

  /** How many AppendEntries requests of maximum size may wait for the disk. */
  private static final int WAITING_MESSAGES = 4;

  /** Ratis calls this by reflection. */
  TrackingRpcType() {}

  /**
   * Creates the transport parameters of a Raft server.
   *
   * @param appenders collects the server's log appenders
   * @param disk makes this node's votes durable
   * @param delays times this node's writes as a follower
   * @param onConnectionEnded called on a network thread when a peer's connection closes
   */
  static Parameters parameters(
      ClusterConfig config,
      LogAppenders appenders,
      MemberDisk disk,
      MemberDelays delays,
      Runnable onConnectionEnded) {
    Parameters parameters = new Parameters();
    config
        .tls()
        .ifPresent(node ->
            GrpcConfigKeys.TLS.setConf(
                parameters, new GrpcTlsConfig(node.own(), node.nodes(), true)));
    DurableVotes votes = new DurableVotes(disk);
    GrpcConfigKeys.Server.setServicesCustomizer(
        parameters,
        (server, types) ->
            // Keepalive closes the connections of a peer that has vanished.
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
    parameters.put(DELAYS, delays, MemberDelays.class);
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
    MemberDelays delays = parameters.getNonNull(DELAYS, MemberDelays.class);
    RaftTuning tuning = parameters.getNonNull(TUNING, RaftTuning.class);
    return new GrpcFactory(parameters) {
      @Override
      public GrpcServices newRaftServerRpc(RaftServer server) {
        RaftProperties properties = server.getProperties();
        long message = GrpcConfigKeys.messageSizeMax(properties, size -> {}).getSize();
        // The transport reads this setting once, as the deadline for votes, which must cover the
        // longest election timeout. Log appenders read it later.
        TimeDuration requestTimeout = RaftServerConfigKeys.Rpc.requestTimeout(properties);
        RaftServerConfigKeys.Rpc.setRequestTimeout(properties, VOTE_TIMEOUT);
        try {
          return super.newRaftServerRpc(
              AppendOrder.keptBy(
                  server,
                  new CommitGuard(server, disk),
                  new ApplyBacklog(server, tuning.pendingBytes()),
                  delays,
                  WAITING_MESSAGES * message));
        } finally {
          RaftServerConfigKeys.Rpc.setRequestTimeout(properties, requestTimeout);
        }
      }

      @Override
      public LogAppender newLogAppender(
          RaftServer.Division server, LeaderState state, FollowerInfo follower) {
        // A new leader first creates its appenders. Its own vote must be durable before they send.
        disk.requireDurableVote();
        return new TrackedAppender(server, state, follower, appenders, disk, tuning);
      }
    };
  }
}
