package io.varve.node.membership;

import java.util.ArrayList;
import java.util.List;

/**
 * Who takes part in a Raft group.
 *
 * @param index the Raft index of the entry that says so
 * @param voters ids of those that vote
 * @param listeners ids of those that only follow
 */
public record GroupConfiguration(long index, List<String> voters, List<String> listeners) {

  public GroupConfiguration {
    voters = List.copyOf(voters);
    listeners = List.copyOf(listeners);
  }

  /** Whether a node takes part, with or without a vote. */
  boolean has(String id) {
    return voters.contains(id) || listeners.contains(id);
  }

  /** The same without a node. */
  GroupConfiguration without(String id) {
    return new GroupConfiguration(
        index,
        voters.stream().filter(other -> !other.equals(id)).toList(),
        listeners.stream().filter(other -> !other.equals(id)).toList());
  }

  /** The same with a further listener. */
  GroupConfiguration withListener(String id) {
    return new GroupConfiguration(index, voters, and(listeners, id));
  }

  /** The same with a further voter, which was a listener. */
  GroupConfiguration withVoter(String id) {
    GroupConfiguration others = without(id);
    return new GroupConfiguration(index, and(others.voters, id), others.listeners);
  }

  private static List<String> and(List<String> ids, String id) {
    List<String> more = new ArrayList<>(ids);
    more.add(id);
    return more;
  }
}
