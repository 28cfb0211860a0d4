package io.varve.node.formation;

/** Mistakes that the judge must notice. */
enum FormationBug {
  NONE,
  /** A node takes an empty Raft log for its own, and votes with it. */
  AN_EMPTY_DISK_VOTES,
  /** The founder takes members that do not answer for empty ones. */
  A_MAJORITY_FOUNDS,
  /** A leader goes on counting on what a lost disk has confirmed. */
  A_LOST_DISK_IS_NOT_FORGOTTEN,
  /** An identity is on the disk only some time after the steps that it allows. */
  THE_IDENTITY_IS_KEPT_LATE,
  /** A leader leaves it to Ratis whom it sends entries to. */
  A_STOPPED_SENDER_STAYS_STOPPED
}
