package io.varve.node.formation;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.config.ClusterConfig;
import io.varve.node.disk.DiskDamage;
import io.varve.node.disk.DiskSpaceMonitor;
import io.varve.node.disk.StandAsideState;
import io.varve.node.formation.ModelDisk.Configuration;
import io.varve.node.membership.Members;
import io.varve.node.membership.SharedSettings;
import io.varve.node.simulation.Fiber;
import io.varve.node.simulation.VirtualTime;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** One process of a node: the real formation, over a simulated machine. */
final class SimulatedProcess {

  private static final long WATCH_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
  private static final long LATE_NANOS = TimeUnit.MILLISECONDS.toNanos(400);

  private final SimulatedCluster cluster;
  private final ClusterConfig config;
  private final ModelDisk disk;
  private final SimulatedWaits waits;
  private final Members members;
  private final SimulatedPeerCalls peers;
  private final DiskDamage damage = new DiskDamage();
  private final Formation formation;
  private @Nullable ModelRaftServer server;
  private boolean dead;

  /** Starts the process. */
  SimulatedProcess(SimulatedCluster cluster, ClusterConfig config, ModelDisk disk) {
    this.cluster = cluster;
    this.config = config;
    this.disk = disk;
    this.waits = new SimulatedWaits(config.nodeId(), cluster.time(), this::changesMembership);
    this.members =
        new Members(config, () -> disk.store.roster().getVersion(), () -> disk.store.roster());
    this.peers = new SimulatedPeerCalls(this, members, waits);
    this.formation =
        new Formation(
            new Formation.Parts(
                config,
                members,
                peers,
                new SimulatedLocalNodeState(this, members, damage),
                new SimulatedReads(this),
                new SharedSettings(config, () -> config.founds() && members.version() == 0),
                damage,
                new StandAsideState(
                    () -> DiskSpaceMonitor.Level.AMPLE,
                    () -> disk.fails ? Optional.of("no sectors") : Optional.empty()),
                cluster.time()::nanoTime,
                waits,
                cluster.time().random(),
                this::halt),
            Optional.ofNullable(disk.identity));
    damage.onDamage(waits::wake);
    waits.begin(formation::run);
    watch();
  }

  /** Whether the calling thread holds the lock under which membership is changed. */
  private boolean changesMembership() {
    return formation.member().isPresent() && Thread.holdsLock(formation.membership());
  }

  /** Probes peers and learns the members, as {@code ClusterWatch} does. */
  private void watch() {
    if (!dead) {
      members.refresh();
      for (String other : peers.others()) {
        var _ = peers.ask(other).thenAccept(answer -> members.learn(List.of(answer)));
      }
      time().in(WATCH_NANOS, this::watch);
    }
  }

  private void halt(String why, Throwable cause) {
    if (!dead) {
      cluster.judge().finds("halted: " + id() + ": " + why + ": " + cause);
    }
  }

  @Override
  public String toString() {
    String stage = disk.identity == null ? "nobody" : disk.identity.stage().toString();
    String raft = disk.raft == null ? "no Raft log" : String.valueOf(disk.raft.lost);
    return "%s, %s, lost: %s, %s; %s%n".formatted(id(), stage, raft, formation.waitsFor(), server);
  }

  String id() {
    return config.nodeId();
  }

  ClusterConfig config() {
    return config;
  }

  ModelDisk disk() {
    return disk;
  }

  VirtualTime time() {
    return cluster.time();
  }

  FormationChecker judge() {
    return cluster.judge();
  }

  Formation formation() {
    return formation;
  }

  PeerRequests requests() {
    return formation.requests();
  }

  DiskDamage damage() {
    return damage;
  }

  Optional<ModelRaftServer> server() {
    return Optional.ofNullable(server);
  }

  boolean has(FormationBug bug) {
    return cluster.has(bug);
  }

  ModelRaftServer startServer(Configuration initial, Runnable onDiskFailure) {
    ModelRaftServer started =
        new ModelRaftServer(id(), cluster.group(), disk, initial, onDiskFailure);
    server = started;
    return started;
  }

  /** Whether a membership change is in progress. */
  boolean isChangingGroup() {
    return waits.isLocked();
  }

  /** Runs a task after a delay, unless the process has ended. */
  void later(Runnable work) {
    time()
        .in(
            LATE_NANOS,
            () -> {
              if (!dead) {
                work.run();
              }
            });
  }

  /** Runs a task on a thread of this process. */
  void begin(Runnable work) {
    waits.begin(work);
  }

  /**
   * Calls another process.
   *
   * @param mayWait whether the handler may block
   * @return a future that never completes if the request or response is silently lost
   */
  <T> CompletableFuture<T> call(String to, Function<SimulatedProcess, T> work, boolean mayWait) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    cluster.send(
        id(),
        to,
        () -> {
          Optional<SimulatedProcess> there = cluster.process(to);
          if (there.isEmpty()) {
            fail(to, answer, "connection refused");
          } else if (mayWait) {
            there.get().begin(() -> there.get().answer(this, work, answer));
          } else {
            there.get().answer(this, work, answer);
          }
        });
    return answer;
  }

  private <T> void answer(
      SimulatedProcess caller, Function<SimulatedProcess, T> work, CompletableFuture<T> answer) {
    T result;
    try {
      result = work.apply(this);
    } catch (StatusRuntimeException e) {
      cluster.send(id(), caller.id(), () -> answer.completeExceptionally(e));
      return;
    } catch (RuntimeException e) {
      StatusRuntimeException error = Status.INTERNAL.withCause(e).asRuntimeException();
      cluster.send(id(), caller.id(), () -> answer.completeExceptionally(error));
      return;
    }
    if (cluster.group().losesAnswer()) {
      fail(caller.id(), answer, "connection reset");
    } else {
      cluster.send(id(), caller.id(), () -> answer.complete(result));
    }
  }

  private <T> void fail(String to, CompletableFuture<T> answer, String why) {
    StatusRuntimeException error = Status.UNAVAILABLE.withDescription(why).asRuntimeException();
    cluster.send(to, to, () -> answer.completeExceptionally(error));
  }

  /** Marks a point at which the process may crash. */
  void mayDie() {
    if (cluster.killsBetweenSteps()) {
      end();
      time().in(0, waits::kill);
      cluster.startLater(id());
      throw Fiber.die();
    }
  }

  /** Ends the process from outside. */
  void kill() {
    end();
    waits.kill();
  }

  private void end() {
    dead = true;
    cluster.ended(this);
    if (server != null) {
      server.end();
    }
  }
}
