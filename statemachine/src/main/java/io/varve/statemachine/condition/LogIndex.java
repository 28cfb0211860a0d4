package io.varve.statemachine.condition;

/** Finds events by label or source. All walks of one index have the same direction. */
public interface LogIndex {

  /** Walks the events with a label; empty for an unknown label. */
  Walk label(LabelKind kind, String value);

  /** Walks the events of a source; empty for an unknown source. */
  Walk source(String source);
}
