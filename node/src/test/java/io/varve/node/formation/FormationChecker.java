package io.varve.node.formation;

import io.varve.node.disk.NodeIdentity;
import io.varve.node.formation.ModelDisk.Configuration;
import io.varve.node.formation.ModelDisk.Entry;
import io.varve.node.formation.ModelDisk.RaftLog;
import io.varve.node.simulation.VirtualTime;
import io.varve.proto.peer.v1.Belonging;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Observes each step of a simulated cluster, and records invariant violations. */
final class FormationChecker {

  private static final Logger LOG = LoggerFactory.getLogger(FormationChecker.class);

  private final VirtualTime time;
  private final Function<String, ModelDisk> disks;
  private final long began;
  private final List<String> trace = new ArrayList<>();
  private final List<String> findings = new ArrayList<>();
  private final Set<UUID> clusters = new HashSet<>();
  private final Map<String, String> votes = new HashMap<>();

  /** Entries that a majority has persisted. */
  private final List<Entry> committed = new ArrayList<>();

  private ModelState state = ModelState.EMPTY;
  private Configuration group;

  /** Nodes that lost acknowledged entries, with the number of entries committed at the time. */
  private final Map<String, Integer> lost = new HashMap<>();

  /**
   * Creates a checker for a cluster with these initial members.
   *
   * @param disks the disks of all nodes, by id
   */
  FormationChecker(VirtualTime time, List<String> founders, Function<String, ModelDisk> disks) {
    this.time = time;
    this.disks = disks;
    began = time.nanoTime();
    group = new Configuration(founders, List.of(), List.of());
  }

  /** Adds a line to the trace. */
  void notes(String what) {
    String line = TimeUnit.NANOSECONDS.toMillis(time.nanoTime() - began) + " ms: " + what;
    trace.add(line);
    LOG.info("{}", line);
  }

  /** Everything that happened, one line each. */
  List<String> trace() {
    return trace;
  }

  /** Records a violation. */
  void finds(String what) {
    if (!findings.contains(what)) {
      notes(what);
      findings.add(what);
    }
  }

  List<String> findings() {
    return findings;
  }

  /** Returns the state after applying all committed entries. */
  ModelState state() {
    return state;
  }

  /** Returns the committed Raft configuration. */
  Configuration group() {
    return group;
  }

  /** Whether a node's disk was lost, or is new, and lacks what was committed then. */
  boolean isLost(String id) {
    Integer before = lost.get(id);
    RaftLog log = disks.apply(id).raft;
    return before != null && (log == null || log.last() < before - 1);
  }

  /** Records that a node's disk lost acknowledged entries, or is new. */
  void losesDisk(String id) {
    lost.put(id, committed.size());
  }

  void belongs(String id, NodeIdentity identity) {
    clusters.add(identity.clusterId());
    if (clusters.size() > 1) {
      finds("two clusters: " + id + " belongs to another one than its peers");
    }
  }

  void votes(String id, RaftLog log, String candidate) {
    if (isLost(id)) {
      finds("empty vote: " + id + " votes for " + candidate + " and has lost its disk");
    }
    String before = votes.put(log.group + " " + log.term + " " + id, candidate);
    if (before != null && !before.equals(candidate)) {
      finds("two votes: " + id + " votes for " + before + " and " + candidate + " in one term");
    }
  }

  void leads(ModelRaftServer leader) {
    notes(leader.id() + " leads in term " + leader.term() + " of " + leader.conf());
    if (leader.log().last() < committed.size() - 1) {
      finds("forgetful leader: " + leader.id() + " lacks what was acknowledged");
    }
  }

  void commits(ModelRaftServer leader, Entry entry) {
    int index = (int) entry.index();
    if (index < committed.size()) {
      if (!committed.get(index).equals(entry)) {
        finds("buried: " + leader.id() + " replaces what was acknowledged at index " + index);
      }
      return;
    }
    committed.add(entry);
    state = state.apply(index, entry.command()).next();
    Configuration next = entry.configuration();
    if (next != null) {
      onConfigurationCommitted(next);
    }
  }

  /** Checks a node's promotion to voter. */
  void promotes(String id) {
    if (isLost(id)) {
      finds("early vote: " + id + " may vote before it has caught up");
    }
  }

  private void onConfigurationCommitted(Configuration next) {
    next.voters().stream()
        .filter(voter -> !group.voters().contains(voter) && !group.oldVoters().contains(voter))
        .filter(voter -> state.belonging(voter) == Belonging.BELONGING_REMOVED)
        .forEach(voter -> finds("back by itself: " + voter + " was removed, and votes again"));
    notes("the group is " + next);
    group = next;
  }
}
