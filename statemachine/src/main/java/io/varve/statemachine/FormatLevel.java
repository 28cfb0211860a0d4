package io.varve.statemachine;

/**
 * What may stand in the Raft log and in the store, in one number. Each level adds something that
 * programs of the level below would misread, so a store takes it only once every node has told that
 * it knows it, by a replicated activation. Levels are never taken back.
 */
public enum FormatLevel {
  FIRST(1, "what the first release writes"),
  RECORDED_TIMES(2, "recorded times of another log"),
  BLOCKS(3, "rows of lists that hold many positions"),
  LOGS(4, "further logs, erasures, rules and groups"),
  EXPIRED_ERASURES(5, "erasures that cover expired events");

  /** The number of the highest that this program knows. */
  public static final int NEWEST = values().length;

  private final int number;
  private final String brings;

  FormatLevel(int number, String brings) {
    this.number = number;
    this.brings = brings;
  }

  /** As commands, stores and messages have it. */
  public int number() {
    return number;
  }

  /** Whether what this level brings may be used at an active one. */
  public boolean isIn(int active) {
    return active >= number;
  }

  /** For people: why what this level brings is refused at an active one. */
  public String lackedAt(int active) {
    return "the cluster takes "
        + brings
        + " from format level "
        + number
        + " on, and has "
        + active
        + ": varve cluster activate";
  }
}
