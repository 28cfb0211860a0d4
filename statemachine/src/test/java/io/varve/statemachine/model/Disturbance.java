package io.varve.statemachine.model;

/** A fault or snapshot operation injected into a replica at an entry. */
enum Disturbance {
  /** Nothing. */
  NONE("entries without a disturbance"),
  /** It shuts down cleanly and restarts. */
  RESTARTED("restarts"),
  /** It is killed, and restarts with only its flushed state. */
  KILLED("kills"),
  /** It takes a snapshot. */
  SNAPSHOT("snapshots"),
  /** It takes a snapshot, loses its store, and starts from the snapshot. */
  SNAPSHOT_THEN_REINSTALLED("snapshots opened"),
  /** It lags, and is given another replica's snapshot that has the entry already. */
  INSTALLED_AHEAD("snapshots of another replica installed");

  private final String counted;

  Disturbance(String counted) {
    this.counted = counted;
  }

  /** Returns its counter's name in a {@link Tally}. */
  String counted() {
    return counted;
  }

  /** Whether Ratis delivers the entries since the newest snapshot again. */
  boolean startsAgain() {
    return this != NONE && this != SNAPSHOT;
  }
}
