package org.apache.ratis.server.impl;

import io.varve.statemachine.ratis.RatisSnapshots;
import io.varve.statemachine.ratis.VarveStateMachine;
import java.io.IOException;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.storage.RaftStorage.StartupOption;
import org.apache.ratis.statemachine.StateMachine;

/**
 * A Ratis division whose timeouts can change while it runs, and which receives one snapshot at a
 * time. The superclass is package-private, so this class has to be in Ratis's package. Thread-safe.
 */
public final class VarveDivision extends RaftServerImpl {
  private final DivisionProperties timeouts;
  private final RatisSnapshots snapshots;
  private final Object transferLock = new Object();
  private String latestTransfer = "";

  private VarveDivision(
      RaftGroup group,
      VarveStateMachine stateMachine,
      RaftServerProxy server,
      BiFunction<DivisionProperties, DivisionInfo, DivisionProperties> timeouts)
      throws IOException {
    super(group, stateMachine, server, StartupOption.RECOVER);
    this.snapshots = stateMachine.snapshots();
    this.timeouts = timeouts.apply(super.properties(), getInfo());
  }

  /**
   * Creates a server with one such division, on formatted storage. Starting it fails if the storage
   * also holds another group.
   *
   * @param timeouts derives the division's timeouts from the configured ones
   * @param register adds the division to the server's private map
   */
  public static RaftServer newServer(
      RaftPeerId id,
      RaftGroup group,
      VarveStateMachine stateMachine,
      RaftProperties properties,
      Parameters parameters,
      BiFunction<DivisionProperties, DivisionInfo, DivisionProperties> timeouts,
      BiConsumer<RaftServer, RaftServer.Division> register)
      throws IOException {
    StateMachine.Registry otherGroups =
        other -> {
          throw new IllegalArgumentException("the Raft directory holds another cluster: " + other);
        };
    RaftServerProxy server = new RaftServerProxy(id, otherGroups, properties, parameters, null);
    try {
      server.addRaftPeers(group.getPeers());
      register.accept(server, new VarveDivision(group, stateMachine, server, timeouts));
      // Scans the storage for groups, and keeps the one that is registered.
      server.initGroups(group, StartupOption.RECOVER);
      return server;
    } catch (IOException | RuntimeException e) {
      server.close();
      throw e;
    }
  }

  @Override
  public DivisionProperties properties() {
    return timeouts;
  }

  /** Whether this leader is waiting for a new peer to catch up, before it logs the addition. */
  public boolean isStaging() {
    return getRole().getLeaderState().filter(LeaderStateImpl::inStagingState).isPresent();
  }

  /**
   * Rejects the chunks of a transfer once another has started, so that the leader starts again.
   * Ratis checks only a chunk's index, but only the latest transfer's files are kept: a delayed
   * first chunk of a cancelled transfer would otherwise leave the installed snapshot incomplete.
   */
  @Override
  public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request)
      throws IOException {
    synchronized (transferLock) {
      // Ratis rejects a deposed leader's chunks without writing them.
      if (request.getLeaderTerm() >= getInfo().getCurrentTerm()) {
        String transfer = request.getSnapshotChunk().getRequestId();
        if (request.getSnapshotChunk().getRequestIndex() == 0) {
          snapshots.beginTransfer(transfer);
          latestTransfer = transfer;
        } else if (!transfer.equals(latestTransfer)) {
          throw new IOException("snapshot transfer " + transfer + " was superseded");
        }
      }
      return super.installSnapshot(request);
    }
  }
}
