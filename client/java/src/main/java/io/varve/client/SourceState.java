package io.varve.client;

import java.util.Objects;

/**
 * The state of an event source.
 *
 * @param source the source
 * @param version the number of events it has had; 0 = it does not exist
 * @param lastPosition the position of its newest event; 0 = it does not exist
 * @param head the head at the time of the read
 * @param expiredUpToVersion all its events up to this version have expired; 0 if the first has not
 */
public record SourceState(
    String source, long version, long lastPosition, long head, long expiredUpToVersion) {
  public SourceState {
    Objects.requireNonNull(source, "source");
  }

  /** Whether the source has any event. */
  public boolean exists() {
    return version > 0;
  }
}
