package io.varve.client.commands;

/** A command that supplies its event source. Takes precedence over the record's components. */
public interface CanProvideEventSourceId {

  /** The event source. Must not be null, and must be the same each time. */
  EventSourceId eventSourceId();
}
