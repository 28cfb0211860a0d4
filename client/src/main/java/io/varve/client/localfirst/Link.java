package io.varve.client.localfirst;

import java.util.Optional;

/** Gateway connectivity as last observed by one sync loop. Immutable. */
record Link(State state, Optional<LocalProblem> problem) {

  static final Link UNKNOWN = new Link(State.UNKNOWN, Optional.empty());
  static final Link UP = new Link(State.UP, Optional.empty());

  enum State {
    /** The loop has had no request to send. */
    UNKNOWN,
    UP,
    DOWN
  }

  static Link down(LocalProblem problem) {
    return new Link(State.DOWN, Optional.of(problem));
  }

  /** A gateway is reachable but has reported a problem. */
  static Link upBut(LocalProblem problem) {
    return new Link(State.UP, Optional.of(problem));
  }
}
