package io.varve.statemachine.store.index;

/** Adjacent versions of a source that have expired, and the positions of the first and the last. */
public record Gap(long firstVersion, long lastVersion, long firstPosition, long lastPosition) {
  /** Merges this gap with the one that follows it. */
  public Gap with(Gap next) {
    return new Gap(firstVersion, next.lastVersion, firstPosition, next.lastPosition);
  }
}
