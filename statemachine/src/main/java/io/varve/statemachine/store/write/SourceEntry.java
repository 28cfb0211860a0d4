package io.varve.statemachine.store.write;

/** The writer's view of a source: its number and its newest event. Valid during one Raft entry. */
record SourceEntry(NameCache.Entry cached) {
  private static final int NUMBER = 0;
  private static final int VERSION = 1;

  /** Negated if that event has expired. */
  private static final int NEWEST_POSITION = 2;

  boolean isLoaded() {
    return number() != NameCache.UNKNOWN;
  }

  /** All three are 0 for a source that does not exist. */
  void set(long number, long version, long newestPosition) {
    cached.set(NUMBER, number);
    cached.set(VERSION, version);
    cached.set(NEWEST_POSITION, newestPosition);
  }

  long number() {
    return cached.get(NUMBER);
  }

  long version() {
    return cached.get(VERSION);
  }

  long newestPosition() {
    return Math.abs(cached.get(NEWEST_POSITION));
  }

  boolean hasNewestExpired() {
    return cached.get(NEWEST_POSITION) < 0;
  }

  void expireNewest() {
    cached.set(NEWEST_POSITION, -newestPosition());
  }
}
