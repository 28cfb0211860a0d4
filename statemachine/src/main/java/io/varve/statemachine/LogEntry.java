package io.varve.statemachine;

/**
 * A log beside the default one, as the store lists it.
 *
 * @param number its place among the logs that were ever made, from 1; its keys have it
 * @param createdMicros when it was made, in microseconds since 1970
 * @param dropped whether it is gone; its name stays taken
 */
public record LogEntry(String name, int number, long createdMicros, boolean dropped) {

  /** How many logs a store can ever make: their numbers share eight bytes with those of lists. */
  public static final int MOST = (1 << 23) - 1;
}
