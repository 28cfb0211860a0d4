package io.varve.node.membership;

import com.google.common.util.concurrent.Uninterruptibles;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.config.ClusterConfig;
import io.varve.node.config.MemberConfig;
import io.varve.node.scheduling.Time;
import io.varve.proto.peer.v1.ProbeResponse;
import io.varve.proto.replicated.v1.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates a command that activates this release's highest format level, once every member
 * reports support for it. A stopped member blocks activation too, since it may restart with any
 * release. Fails with a {@link StatusRuntimeException}: {@code FAILED_PRECONDITION} until the
 * members are ready, {@code UNAVAILABLE} on a transient error or a non-leader.
 */
public final class Activation {

  private static final Logger LOG = LoggerFactory.getLogger(Activation.class);
  private static final Duration PROBE_DEADLINE = Duration.ofSeconds(1);
  private static final Duration TIMEOUT = Duration.ofSeconds(5);
  private static final Duration CONNECTING = Duration.ofMillis(200);

  private final ClusterConfig config;
  private final Members members;
  private final PeerCalls peers;
  private final IntSupplier active;

  /**
   * Prepares an activation.
   *
   * @param active the format level that this node has applied
   */
  public Activation(ClusterConfig config, Members members, PeerCalls peers, IntSupplier active) {
    this.config = config;
    this.members = members;
    this.peers = peers;
    this.active = active;
  }

  /**
   * Activates the level unless it is already active. Blocks for a bounded time.
   *
   * @return the active level
   */
  public int run(Membership membership, Replicator raft) {
    int level = FormatLevels.known(config);
    // The lock keeps unchecked members from joining meanwhile.
    synchronized (membership) {
      if (!raft.leads()) {
        throw Status.UNAVAILABLE
            .withDescription("not the leader; the leader is " + raft.leader().orElse("not known"))
            .asRuntimeException();
      }
      if (active.getAsInt() < level) {
        requireEverybodyKnows(level);
        replicate(level, raft);
        LOG.info("format level {} is active: older releases refuse this log from now on", level);
      }
    }
    return active.getAsInt();
  }

  private void requireEverybodyKnows(int level) {
    Map<String, ProbeResponse> answers = askEverybody();
    List<String> missing = new ArrayList<>();
    for (MemberConfig member : members.refresh().others()) {
      ProbeResponse answer = answers.get(member.id());
      if (answer == null) {
        missing.add(member.id() + " does not answer");
      } else if (answer.getFormatLevel() < level) {
        missing.add(
            member.id()
                + " runs an older release, which supports level "
                + answer.getFormatLevel());
      }
    }
    if (!missing.isEmpty()) {
      throw Status.FAILED_PRECONDITION
          .withDescription(
              "format level "
                  + level
                  + " cannot be activated until every member is running and supports it: "
                  + String.join("; ", missing))
          .asRuntimeException();
    }
  }

  /** Retries, because the first probe of a restarted member only initiates the connection. */
  private Map<String, ProbeResponse> askEverybody() {
    long end = Time.SYSTEM.nanoTime() + PROBE_DEADLINE.toNanos();
    Map<String, ProbeResponse> answers = peers.probe(PROBE_DEADLINE);
    while (answers.size() < members.refresh().others().size() && Time.SYSTEM.nanoTime() - end < 0) {
      Uninterruptibles.sleepUninterruptibly(CONNECTING);
      answers = peers.probe(PROBE_DEADLINE);
    }
    return answers;
  }

  private static void replicate(int level, Replicator raft) {
    Command command =
        Command.newBuilder()
            .setFormat(level)
            .setActivation(io.varve.proto.replicated.v1.Activation.getDefaultInstance())
            .build();
    try {
      raft.replicate(command).get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw Status.UNAVAILABLE
          .withDescription("it is not known whether format level " + level + " is active: " + e)
          .withCause(e)
          .asRuntimeException();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw Status.UNAVAILABLE.withDescription("interrupted").withCause(e).asRuntimeException();
    }
  }
}
