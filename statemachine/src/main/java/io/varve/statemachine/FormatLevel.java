package io.varve.statemachine;

/**
 * What may stand in the log and in the store, in one number. Each level adds something that
 * programs of the level below would misread, so a log takes it only once every node has told that
 * it knows it, by a replicated activation. Levels are never taken back.
 */
public final class FormatLevel {

  /** What the first release writes. Every log begins here, or higher. */
  public static final int FIRST = 1;

  /** Appends may bring along when their events were recorded. */
  public static final int RECORDED_TIMES = 2;

  /** A row of a list, or of remembered appends, may hold many positions. */
  public static final int BLOCKS = 3;

  /** The highest that this program knows. */
  public static final int NEWEST = BLOCKS;

  private FormatLevel() {}
}
