package io.varve.statemachine;

/**
 * The version of the data format in the Raft log and the store. Each level adds something that
 * older releases would misread, so it is activated, by a replicated command, only after every node
 * has reported support for it. The level never decreases.
 */
public enum FormatLevel {
  FIRST(1, "what the first release writes"),
  RECORDED_TIMES(2, "recorded times of another log"),
  BLOCKS(3, "rows of lists that hold many positions"),
  LOGS(4, "further logs, erasures, rules and groups"),
  MOVES(
      5,
      "moves and exact restores of logs, erasures that cover expired events, and retries of parked sources");

  /** The highest level that this release supports. */
  public static final int NEWEST = values().length;

  private final int number;
  private final String brings;

  FormatLevel(int number, String brings) {
    this.number = number;
    this.brings = brings;
  }

  /** The level's number in commands, stores and messages. */
  public int number() {
    return number;
  }

  /** Whether this level's features are available at the active level. */
  public boolean isIn(int active) {
    return active >= number;
  }

  /** The error message for using this level's features at a lower active level. */
  public String inactiveMessage(int active) {
    return "the cluster takes "
        + brings
        + " from format level "
        + number
        + " on, and has "
        + active
        + ": varve cluster activate";
  }
}
