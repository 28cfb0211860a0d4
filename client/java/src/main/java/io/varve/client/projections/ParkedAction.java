package io.varve.client.projections;

/** The action requested for a parked source. */
public enum ParkedAction {
  /** No action: the source stays parked. */
  NONE,
  /** Replay the parked events, starting with the failed one. */
  RESUME,
  /** Skip the failed event, unless it is an erasure notice, then replay the rest. */
  SKIP_EVENT,
  /** Skip all events parked so far, except erasure notices. */
  SKIP_ALL
}
