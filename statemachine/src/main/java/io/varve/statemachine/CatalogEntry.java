package io.varve.statemachine;

/**
 * The catalog entry of a non-default log.
 *
 * @param number the log's number in keys, from 1 in order of creation
 * @param createdMicros the creation time, in microseconds since 1970
 * @param dropped whether the log was dropped; its name stays reserved
 */
public record CatalogEntry(String name, int number, long createdMicros, boolean dropped) {

  /** The maximum number of logs ever created: a log and a list number share eight key bytes. */
  public static final int MAX_LOGS = (1 << 23) - 1;
}
