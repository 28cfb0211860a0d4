package io.varve.statemachine.condition;

import java.util.List;

/**
 * The intersection of walks, by leapfrog join: each member in turn seeks to the candidate, and its
 * result becomes the candidate, until all agree.
 */
public final class IntersectionWalk implements Walk {

  private final Walk[] members;

  /** Intersects one or more walks of the same direction. */
  public IntersectionWalk(List<? extends Walk> members) {
    if (members.isEmpty()) {
      throw new IllegalArgumentException("an intersection needs at least one member");
    }
    this.members = members.toArray(new Walk[0]);
  }

  @Override
  public long seek(long position) {
    long candidate = position;
    int agreeing = 0;
    for (int i = 0; agreeing < members.length; i = (i + 1) % members.length) {
      long stop = members[i].seek(candidate);
      if (stop == NONE) {
        return NONE;
      }
      agreeing = stop == candidate ? agreeing + 1 : 1;
      candidate = stop;
    }
    return candidate;
  }
}
