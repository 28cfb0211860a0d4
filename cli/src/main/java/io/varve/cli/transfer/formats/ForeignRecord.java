package io.varve.cli.transfer.formats;

/** What an entry says about a stream of the store that it was exported from. */
public sealed interface ForeignRecord {
  /** An event, and its number in its stream. */
  record Version(String stream, long number) implements ForeignRecord {}

  /**
   * Which of a stream's events are deleted. It replaces the stream's earlier retention.
   *
   * @param firstKept the lowest version that is kept
   * @param maxCount how many of the newest versions are kept; 0 = all
   * @param hasMaxAge whether events also expire by age
   */
  record Retention(String stream, long firstKept, long maxCount, boolean hasMaxAge)
      implements ForeignRecord {}

  /** Any other record of the store's own. */
  record Internal() implements ForeignRecord {}
}
