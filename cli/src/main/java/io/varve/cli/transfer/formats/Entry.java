package io.varve.cli.transfer.formats;

import io.varve.client.NewEvent;
import java.time.Instant;
import java.util.Optional;

/**
 * A line, row or JSON value that should hold an event. Parsed lazily.
 *
 * @param number the index in the file, from 1; stable across reads
 * @param place the location for messages, such as {@code line 7}
 * @param characters the approximate length
 * @param content parses the entry
 */
public record Entry(long number, String place, int characters, Content content) {

  /** Reads an entry. */
  @FunctionalInterface
  public interface Content {
    /**
     * Returns the event; empty if the entry is to be skipped.
     *
     * @throws EntryException if the entry is invalid
     */
    Optional<NewEvent> event();

    /**
     * Returns the event's recorded time in its original log, if given.
     *
     * @throws EntryException if the time is malformed
     */
    default Optional<Instant> recorded() {
      return Optional.empty();
    }

    /**
     * Returns what the entry says about its stream in another store, if its format has versions.
     *
     * @throws EntryException if the entry is invalid
     */
    default Optional<ForeignRecord> foreign() {
      return Optional.empty();
    }

    /** Adjacent entries with the same number here commit atomically; 0 = it may commit alone. */
    default long append() {
      return 0;
    }
  }

  public static Entry nothing(long number, String place) {
    return new Entry(number, place, 0, Optional::empty);
  }
}
