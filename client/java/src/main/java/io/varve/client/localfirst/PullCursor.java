package io.varve.client.localfirst;

/**
 * An open source at the start of a pull round.
 *
 * @param position the position pulled so far
 * @param latestOnly whether only the newest event of each key is needed
 */
record PullCursor(long position, boolean latestOnly) {

  /** A latest-only source that lags by more positions than this is reloaded from a snapshot. */
  private static final long TOO_FAR_BEHIND = 10_000;

  /** Whether to load a snapshot instead of catching up to {@code newest}. */
  boolean isTooFarBehind(long newest) {
    return latestOnly && newest - position > TOO_FAR_BEHIND;
  }
}
