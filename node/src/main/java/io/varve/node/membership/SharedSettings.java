package io.varve.node.membership;

import io.varve.node.config.ClusterConfig;
import io.varve.node.config.MemberConfig;
import io.varve.proto.peer.v1.ProbeResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects differences in the settings that all nodes must share. A running cluster tolerates them,
 * because configuration files change one at a time; founding waits until all nodes agree on the
 * members. Thread-safe.
 */
public final class SharedSettings {

  private static final Logger LOG = LoggerFactory.getLogger(SharedSettings.class);

  private static final String MEMBERS = "members.";
  private static final String CLIENT_ADDRESS = ".clientAddress";
  private static final String PEER_ADDRESS = ".peerAddress";

  private final Map<String, String> own = new TreeMap<>();
  private final BooleanSupplier membersCount;

  /** By peer, as of its last response. */
  private volatile Map<String, List<String>> differences = Map.of();

  /**
   * Collects this node's settings.
   *
   * @param membersCount whether to compare the configured members: false once the log defines the
   *     membership, and on a non-founding node
   */
  public SharedSettings(ClusterConfig config, BooleanSupplier membersCount) {
    this.membersCount = membersCount;
    for (MemberConfig member : config.members()) {
      own.put(MEMBERS + member.id() + CLIENT_ADDRESS, member.clientAddress());
      own.put(MEMBERS + member.id() + PEER_ADDRESS, member.peerAddress());
    }
    own.put("founding.dedupWindow", Long.toString(config.founding().dedupWindow()));
    own.put("founding.scopeStepLimit", Long.toString(config.founding().scopeStepLimit()));
    own.put("tuning.electionTimeoutMin", config.tuning().electionTimeoutMin().toMillis() + "ms");
    own.put("tuning.electionTimeoutMax", config.tuning().electionTimeoutMax().toMillis() + "ms");
  }

  /** This node's settings, by configuration key. */
  public Map<String, String> own() {
    return own;
  }

  /** Describes each known difference in one sentence. */
  public List<String> differences() {
    return differences.values().stream().flatMap(Collection::stream).toList();
  }

  /** Compares the responding peers' settings and logs changes. Call from one thread at a time. */
  public void compare(Map<String, ProbeResponse> answers) {
    Map<String, List<String>> now = new TreeMap<>(differences);
    answers.forEach((peer, answer) -> {
      List<String> known = now.getOrDefault(peer, List.of());
      List<String> found = differences(peer, answer.getSettingsMap());
      found.stream()
          .filter(difference -> !known.contains(difference))
          .forEach(difference -> LOG.warn("The nodes are configured differently: {}", difference));
      if (found.isEmpty() && !known.isEmpty()) {
        LOG.info("{} is configured like this node now", peer);
      }
      now.put(peer, found);
    });
    differences = now;
  }

  /** Whether every peer that has answered knows the same members as this node. */
  public boolean sameMembers(Collection<ProbeResponse> answers) {
    return answers.stream()
        .map(ProbeResponse::getSettingsMap)
        .allMatch(theirs -> members(theirs).equals(members(own)));
  }

  private static Set<String> members(Map<String, String> settings) {
    return settings.keySet().stream()
        .filter(SharedSettings::isMember)
        .map(SharedSettings::member)
        .collect(Collectors.toSet());
  }

  private static boolean isMember(String key) {
    return key.startsWith(MEMBERS) && key.endsWith(CLIENT_ADDRESS);
  }

  private static String member(String key) {
    return key.substring(MEMBERS.length(), key.length() - CLIENT_ADDRESS.length());
  }

  private List<String> differences(String peer, Map<String, String> theirs) {
    List<String> found = new ArrayList<>();
    Set<String> keys = new TreeSet<>(own.keySet());
    keys.addAll(theirs.keySet());
    if (!membersCount.getAsBoolean()) {
      keys.removeIf(key -> key.startsWith(MEMBERS));
    }
    for (String key : keys) {
      String here = own.get(key);
      String there = theirs.get(key);
      if (here != null && there != null) {
        if (!here.equals(there)) {
          found.add(key + " is " + here + " here and " + there + " on " + peer);
        }
      } else if (isMember(key)) { // Other unmatched keys may belong to another release.
        found.add(
            there == null
                ? member(key) + " is a member here and not on " + peer
                : member(key) + " is a member on " + peer + " and not here");
      }
    }
    return found;
  }
}
