package io.varve.client.localfirst;

import io.varve.client.Event;
import java.util.Collection;
import java.util.OptionalLong;

/**
 * How a source's events become its state, and what of them is kept in the file. The caller sees to
 * it that events come in the order of their positions, each once.
 *
 * @param <S> the state's type
 */
interface Fold<S> {

  /** What is kept in the file: changes when the file's content can no longer be read as before. */
  String kind();

  /** Whether the newest event per key is all that is needed. */
  boolean latestOnly();

  /** The lowest version of the events in the state; empty if it has none. */
  OptionalLong oldestVersion();

  /** Forgets everything. */
  void reset();

  /** Whether it has a newer event of the same key: a snapshot's later pages may be ahead of it. */
  default boolean supersedes(Event event) {
    return false;
  }

  /** The log's next event of the source. */
  void apply(Event event);

  /** Under which key an event is kept; an empty one if it is not kept. */
  String keptAs(Event event);

  /** The state with some events on top, oldest first. */
  S with(Collection<LocalEvent> overlay);
}
