package io.varve.statemachine.store.write;

import io.varve.statemachine.store.index.ListEntry;

/** The writer's cache entry for a source: its number and its newest event. */
final class SourceEntry extends ListEntry {

  private final String name;

  private long number;

  private long version;
  private long newestPosition;
  private boolean newestExpired;

  /** The first position of the append that last added to it. */
  private long addedBy;

  /** Creates an entry; {@code version} and {@code newestPosition} are 0 without events. */
  SourceEntry(String name, long number, long version, long newestPosition) {
    this.name = name;
    this.number = number;
    this.version = version;
    this.newestPosition = newestPosition;
  }

  /** A source that does not exist: it has no number yet, and no events. */
  static SourceEntry missing(String name) {
    return new SourceEntry(name, 0, 0, 0);
  }

  boolean exists() {
    return number != 0;
  }

  /** Assigns a new source its number. */
  void create(long newNumber) {
    number = newNumber;
  }

  String name() {
    return name;
  }

  long number() {
    return number;
  }

  long version() {
    return version;
  }

  long newestPosition() {
    return newestPosition;
  }

  boolean hasNewestExpired() {
    return newestExpired;
  }

  void expireNewest() {
    newestExpired = true;
  }

  /** Adds an event; returns its version. */
  long add(long position) {

    newestPosition = position;
    newestExpired = false;
    return ++version;
  }

  /** Whether this append (named by its first position) adds to the source for the first time. */
  boolean isFirstOf(long append) {
    boolean first = addedBy != append;
    addedBy = append;
    return first;
  }
}
