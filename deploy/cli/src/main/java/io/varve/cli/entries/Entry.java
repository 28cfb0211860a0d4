package io.varve.cli.entries;

import io.varve.client.NewEvent;
import java.time.Instant;
import java.util.Optional;

/**
 * Something in a file that should be an event. It is looked at only when it is asked for.
 *
 * @param number which of the file's entries, from 1; the same whenever the file is read
 * @param place where it stands, for people, such as {@code line 7}
 * @param characters how long it is, about
 * @param content what it says
 */
public record Entry(long number, String place, int characters, Content content) {

  /** Reads an entry. */
  @FunctionalInterface
  public interface Content {
    /**
     * The event; empty = there is none, and none is missing.
     *
     * @throws EntryException if it is no event
     */
    Optional<NewEvent> event();

    /**
     * When the event was recorded in the log that it comes from; empty = it does not say.
     *
     * @throws EntryException if it says something else
     */
    default Optional<Instant> recorded() {
      return Optional.empty();
    }

    /** Adjacent entries with the same number here land atomically; 0 = it may land alone. */
    default long append() {
      return 0;
    }
  }

  static Entry nothing(long number, String place) {
    return new Entry(number, place, 0, Optional::empty);
  }
}
