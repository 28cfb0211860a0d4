package io.varve.statemachine;

/**
 * Receives reports of corruption on this node's disk. Called from any thread, possibly repeatedly
 * for the same damage; must not block.
 */
@FunctionalInterface
public interface DamageListener {

  /**
   * Reports corruption. The affected read has failed.
   *
   * @param what a description of the file or data
   * @param cause the error that revealed it
   */
  void damaged(String what, Throwable cause);
}
