package io.varve.node.formation;

import io.varve.node.simulation.SimulatedNetwork;
import io.varve.node.simulation.VirtualTime;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The Raft servers that run, and how they reach each other. */
final class ModelGroup {

  final VirtualTime time;
  final FormationJudge judge;
  final FormationBug bug;
  private final SimulatedNetwork network;
  private final Map<String, ModelRaftServer> servers = new HashMap<>();
  private boolean calm;

  ModelGroup(VirtualTime time, SimulatedNetwork network, FormationJudge judge, FormationBug bug) {
    this.bug = bug;
    this.time = time;
    this.network = network;
    this.judge = judge;
  }

  void started(ModelRaftServer server) {
    servers.put(server.id(), server);
  }

  void ended(ModelRaftServer server) {
    servers.remove(server.id(), server);
  }

  /** From now on no answer is lost. */
  void calm() {
    calm = true;
  }

  /** Whether what is answered just now does not arrive. */
  boolean losesAnswer() {
    return !calm && time.random().nextInt(12) == 0;
  }

  /** The server of a group on another node, if it hears this one. */
  Optional<ModelRaftServer> reach(ModelRaftServer from, String to) {
    return Optional.ofNullable(servers.get(to))
        .filter(server -> server.isAlive() && server.group().equals(from.group()))
        .filter(server -> network.reaches(from.id(), to));
  }

  /** The leader of the newest term, if one leads. */
  Optional<ModelRaftServer> leader() {
    return servers.values().stream()
        .filter(ModelRaftServer::leads)
        .max((a, b) -> Long.compare(a.term(), b.term()));
  }

  /** Whether not all logs name the same group yet. */
  boolean isChanging() {
    return servers.values().stream().anyMatch(server -> !server.conf().isStable())
        || servers.values().stream().map(ModelRaftServer::conf).distinct().count() > 1;
  }

  long millis(int least, int more) {
    return TimeUnit.MILLISECONDS.toNanos(least)
        + (long) (time.random().nextDouble() * TimeUnit.MILLISECONDS.toNanos(more));
  }
}
