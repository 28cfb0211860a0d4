package io.varve.node.membership;

import java.util.ArrayList;
import java.util.List;

/**
 * The membership of a Raft group.
 *
 * @param index the Raft index of the configuration entry
 * @param voters ids of the voting members
 * @param listeners ids of the non-voting members
 */
public record RaftMembership(long index, List<String> voters, List<String> listeners) {

  public RaftMembership {
    voters = List.copyOf(voters);
    listeners = List.copyOf(listeners);
  }

  /** Whether the node is a voter or a listener. */
  boolean has(String id) {
    return voters.contains(id) || listeners.contains(id);
  }

  RaftMembership without(String id) {
    return new RaftMembership(
        index,
        voters.stream().filter(other -> !other.equals(id)).toList(),
        listeners.stream().filter(other -> !other.equals(id)).toList());
  }

  RaftMembership withListener(String id) {
    return new RaftMembership(index, voters, and(listeners, id));
  }

  /** Returns a copy with a listener promoted to voter. */
  RaftMembership withVoter(String id) {
    RaftMembership others = without(id);
    return new RaftMembership(index, and(others.voters, id), others.listeners);
  }

  private static List<String> and(List<String> ids, String id) {
    List<String> more = new ArrayList<>(ids);
    more.add(id);
    return more;
  }
}
