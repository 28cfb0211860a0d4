package io.varve.client.localfirst;

import java.util.Optional;

/** Gateway connectivity as last observed by one sync loop. Immutable. */
record GatewayConnectivity(State state, Optional<LocalProblem> problem) {

  static final GatewayConnectivity UNKNOWN =
      new GatewayConnectivity(State.UNKNOWN, Optional.empty());
  static final GatewayConnectivity UP = new GatewayConnectivity(State.UP, Optional.empty());

  enum State {
    /** The loop has had no request to send. */
    UNKNOWN,
    UP,
    DOWN
  }

  static GatewayConnectivity down(LocalProblem problem) {
    return new GatewayConnectivity(State.DOWN, Optional.of(problem));
  }

  /** A gateway is reachable but has reported a problem. */
  static GatewayConnectivity upBut(LocalProblem problem) {
    return new GatewayConnectivity(State.UP, Optional.of(problem));
  }
}
