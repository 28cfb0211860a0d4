package io.varve.statemachine.store;

/** What the writer knows of something that has a list. */
abstract class ListEntry extends SecondChanceMap.Value {
  /**
   * The number that its {@link ListColumn} gave the list's last tail; −1 = none. A reference would
   * keep a tail in memory after it was written.
   */
  long tail = -1;
}
