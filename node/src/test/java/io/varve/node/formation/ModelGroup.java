package io.varve.node.formation;

import io.varve.node.simulation.SimulatedNetwork;
import io.varve.node.simulation.VirtualTime;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** The running Raft servers and their connectivity. */
final class ModelGroup {

  final VirtualTime time;
  final FormationChecker judge;
  final FormationBug bug;
  private final SimulatedNetwork network;
  private final Map<String, ModelRaftServer> servers = new HashMap<>();
  private boolean calm;

  ModelGroup(VirtualTime time, SimulatedNetwork network, FormationChecker judge, FormationBug bug) {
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

  /** Stops dropping responses. */
  void calm() {
    calm = true;
  }

  /** Decides at random whether to drop the current response. */
  boolean losesAnswer() {
    return !calm && time.random().nextInt(12) == 0;
  }

  /** Returns the same group's server on another node, if it is reachable. */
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

  /** Whether the servers have yet to agree on a stable configuration. */
  boolean isChanging() {
    return servers.values().stream().anyMatch(server -> !server.conf().isStable())
        || servers.values().stream().map(ModelRaftServer::conf).distinct().count() > 1;
  }

  long millis(int min, int jitter) {
    return TimeUnit.MILLISECONDS.toNanos(min)
        + (long) (time.random().nextDouble() * TimeUnit.MILLISECONDS.toNanos(jitter));
  }
}
