package io.varve.node.formation;

/** Seeded bugs that the checker must detect. */
enum FormationBug {
  NONE,
  /** A node accepts an empty Raft log as its own, and votes with it. */
  AN_EMPTY_DISK_VOTES,
  /** The founder assumes that unresponsive members are empty. */
  A_MAJORITY_FOUNDS,
  /** A leader keeps counting acknowledgements from a lost disk. */
  A_LOST_DISK_IS_NOT_FORGOTTEN,
  /** The identity is persisted only after the steps that depend on it. */
  THE_IDENTITY_IS_KEPT_LATE,
  /** A leader does not restart senders that Ratis has stopped. */
  A_STOPPED_SENDER_STAYS_STOPPED
}
