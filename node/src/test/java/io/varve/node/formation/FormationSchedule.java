package io.varve.node.formation;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.varve.node.disk.NodeIdentity.Stage;
import io.varve.node.membership.Membership;
import io.varve.node.simulation.VirtualTime;
import io.varve.proto.peer.v1.Belonging;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.CorruptStoreException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Runs and checks one seeded simulation of bootstrap, membership changes and repair under faults.
 */
final class FormationSchedule {

  private static final Duration FAULT_PHASE = Duration.ofSeconds(20);
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final int MACHINES = 6;

  private static final ByteString EVENT =
      Command.newBuilder()
          .setAppendBatch(
              AppendBatch.newBuilder()
                  .addAppends(Append.newBuilder().addEvents(NewEvent.newBuilder().setSource("s"))))
          .build()
          .toByteString();

  private final VirtualTime time;
  private final SimulatedCluster cluster;

  /** A leader change resets state, which would hide bugs that need a long-lived leader. */
  private final boolean sparesLeader;

  private boolean calm;
  private boolean standsStill;

  FormationSchedule(long seed, FormationBug bug) {
    time = new VirtualTime(seed);
    int founding = time.random().nextInt(4) == 0 ? 1 + 4 * time.random().nextInt(2) : 3;
    cluster = new SimulatedCluster(time, founding, bug);
    sparesLeader = time.random().nextInt(4) == 0;
  }

  /** Everything that happened, one line each. */
  List<String> trace() {
    return cluster.judge().trace();
  }

  /**
   * Returns whether the run ended in a state where Ratis 3.3 never elects a leader. A new member
   * does not vote until it learns that the configuration is committed, and no node votes for a
   * member it does not know. If the leader fails at that moment and there is no spare voter, no
   * election succeeds.
   */
  boolean standsStill() {
    return standsStill;
  }

  /** Runs the simulation and returns the violations found. */
  List<String> play() {
    cluster.ids().forEach(cluster::startLater);
    appendNow();
    injectFaults();
    time.pass(FAULT_PHASE);
    note("calm");
    calm = true;
    cluster.calm();
    boolean settled = time.runUntil(() -> unsettled().isEmpty(), TIMEOUT);
    standsStill = !settled && cluster.group().leader().isEmpty() && cluster.group().isChanging();
    if (!settled && !standsStill) {
      cluster.judge().finds("unsettled: " + unsettled());
    }
    note("over");
    cluster.close();
    return cluster.judge().findings();
  }

  private void note(String what) {
    cluster.judge().notes(what);
  }

  // ---- workload and faults ----

  private void appendNow() {
    cluster
        .group()
        .leader()
        .ifPresent(leader -> {
          var _ = leader.replicate(EVENT);
        });
    time.in(millis(400), this::appendNow);
  }

  private void injectFaults() {
    if (calm) {
      return;
    }
    List<String> ids = cluster.ids();
    String id = ids.get(time.random().nextInt(ids.size()));
    if (sparesLeader) {
      injectFollowerFault(id);
    } else {
      injectFault(id, ids);
    }
    time.in(millis(1_500), this::injectFaults);
  }

  private void injectFollowerFault(String id) {
    if (cluster.group().leader().filter(leader -> !leader.id().equals(id)).isEmpty()) {
      return;
    }
    int what = time.random().nextInt(4);
    note(id + " follows, " + what);
    switch (what) {
      case 0 -> addMachine(id);
      case 1 -> loseDisk(id);
      default -> cutLinks(id);
    }
  }

  private void injectFault(String id, List<String> ids) {
    int what = time.random().nextInt(16);
    note(id + " " + what);
    switch (what) {
      case 0, 1 -> restart(id, disk -> {});
      case 2 -> restart(id, ModelDisk::cutPower);
      case 3 -> ids.forEach(all -> restart(all, ModelDisk::cutPower));
      case 4, 5 -> cutLinks(id);
      case 6 -> failDisk(id);
      case 7, 8, 9 -> loseDisk(id);
      default -> changeMembers(id);
    }
  }

  private void restart(String id, Consumer<ModelDisk> meanwhile) {
    cluster.kill(id);
    meanwhile.accept(cluster.disk(id));
    cluster.startLater(id);
  }

  private void cutLinks(String id) {
    List<String> others = new ArrayList<>(cluster.ids());
    others.remove(id);
    Collections.shuffle(others, time.random());
    others
        .subList(0, others.isEmpty() ? 0 : 1 + time.random().nextInt(others.size()))
        .forEach(other -> cluster.network().cut(id, other));
    time.in(millis(4_000), cluster.network()::heal);
  }

  private void failDisk(String id) {
    ModelDisk disk = cluster.disk(id);
    disk.fails = true;
    time.in(millis(3_000), () -> disk.fails = false);
  }

  /**
   * Returns whether the cluster must tolerate losing this disk. It need not during a
   * reconfiguration, because the new configuration may need that node.
   */
  private boolean toleratesDiskLoss(String id) {
    FormationChecker judge = cluster.judge();
    List<String> voters = judge.group().voters();
    long whole =
        voters.stream()
            .filter(voter -> !voter.equals(id) && !judge.isLost(voter))
            .filter(voter -> cluster.disk(voter).isWhole() && !knowsOfDamage(voter))
            .count();
    long members =
        judge.state().roster().getEntriesList().stream()
            .filter(entry -> entry.getBelonging() == Belonging.BELONGING_VOTER)
            .count();
    boolean changes =
        cluster.ids().stream()
            .flatMap(each -> cluster.process(each).stream())
            .anyMatch(SimulatedProcess::isChangingGroup);
    return !changes
        && !isAboutToVote(id)
        && !cluster.group().isChanging()
        && judge.group().isStable()
        && whole > voters.size() / 2
        && whole > members / 2
        // Before the first election no leader can readmit it, and there is no data to lose.
        && judge.state().index() >= 0;
  }

  /** Such a node may be discarding its data, relying on the disk that is about to be lost. */
  private boolean knowsOfDamage(String id) {
    return cluster.process(id).flatMap(process -> process.damage().found()).isPresent();
  }

  /** Its promotion request may be in flight, which starts a reconfiguration. */
  private boolean isAboutToVote(String id) {
    return belonging(id) == Belonging.BELONGING_VOTER
        && cluster
            .group()
            .leader()
            .map(ModelRaftServer::configuration)
            .filter(now -> now.listeners().contains(id))
            .filter(now -> cluster.disk(id).store.index() >= now.index())
            .isPresent();
  }

  private void loseDisk(String id) {
    if (!toleratesDiskLoss(id)) {
      return;
    }
    Optional<SimulatedProcess> running = cluster.process(id);
    switch (time.random().nextInt(6)) {
      case 0 -> restartLost(id, disk -> disk.raft = null);
      case 1 -> restartLost(id, disk -> disk.logIsDamaged = true);
      case 2 ->
          running.ifPresent(
              process -> process.damage().damaged("a file", new CorruptStoreException("checksum")));
      case 3 -> running.flatMap(SimulatedProcess::server).ifPresent(ModelRaftServer::damageStore);
      default -> restartLost(id, ModelDisk::wipe);
    }
  }

  private void restartLost(String id, Consumer<ModelDisk> loss) {
    restart(
        id,
        disk -> {
          if (disk.raft != null && disk.raft.term > 0) {
            cluster.judge().losesDisk(id);
          }
          loss.accept(disk);
        });
  }

  private void addMachine(String contact) {
    int machines = cluster.ids().size();
    if (machines < MACHINES && cluster.judge().state().index() >= 0) {
      String added = "n" + (machines + 1);
      cluster.addMachine(added, List.of(contact));
      cluster.startLater(added);
    }
  }

  private void changeMembers(String id) {
    int what = time.random().nextInt(6);
    if (what == 0) {
      addMachine(id);
      return;
    }
    boolean listens = time.random().nextInt(3) == 0;
    onLeader(membership -> {
      switch (what) {
        case 1, 2 -> membership.remove(id, List.of(), false);
        case 3 ->
            membership.add(
                SimulatedCluster.member(id),
                listens ? Belonging.BELONGING_LISTENER : Belonging.BELONGING_VOTER,
                List.of());
        case 4 -> membership.promote(id, List.of());
        default -> membership.transfer(time.random().nextBoolean() ? id : "", "");
      }
    });
  }

  private void onLeader(Consumer<Membership> change) {
    cluster
        .group()
        .leader()
        .flatMap(leader -> cluster.process(leader.id()))
        .ifPresent(process ->
            process.begin(() -> {
              try {
                change.accept(process.formation().membership());
                note("changed");
              } catch (StatusRuntimeException e) {
                note("refused: " + e.getStatus().getDescription());
              }
            }));
  }

  private long millis(int bound) {
    return cluster.group().millis(1, bound);
  }

  // ---- convergence ----

  /** Describes the nodes that have not converged. */
  private List<String> unsettled() {
    Optional<ModelRaftServer> leader = cluster.group().leader();
    if (leader.isEmpty()) {
      return List.of("nobody leads: " + cluster);
    }
    List<String> found = new ArrayList<>();
    for (String id : cluster.ids()) {
      Optional<SimulatedProcess> process = cluster.process(id);
      if (process.isEmpty()) {
        found.add(id + " does not run");
      } else if (!isSettled(process.get(), leader.get())) {
        found.add(belonging(id) + ": " + process.get() + leader.get());
      }
    }
    return List.copyOf(found);
  }

  private Belonging belonging(String id) {
    ModelState state = cluster.judge().state();
    return state.roster().getVersion() == 0 ? Belonging.BELONGING_VOTER : state.belonging(id);
  }

  private boolean isSettled(SimulatedProcess process, ModelRaftServer leader) {
    String id = process.id();
    Formation formation = process.formation();
    boolean votes = leader.conf().voters().contains(id);
    boolean listens = leader.conf().listeners().contains(id);
    boolean isWhole = formation.caughtUp() && process.disk().store.index() >= leader.commit() - 1;
    return switch (belonging(id)) {
      case BELONGING_VOTER ->
          votes
              && isWhole
              && process.disk().identity != null
              && process.disk().identity.stage() == Stage.VOTER;
      case BELONGING_LISTENER -> listens && isWhole;
      case BELONGING_REMOVED -> !votes && !listens && formation.member().isEmpty();
      default -> false;
    };
  }
}
