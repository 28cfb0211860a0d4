package io.varve.statemachine.ratis;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stops the process immediately when continuing would make the replica diverge. A restart replays
 * the Raft log.
 */
@FunctionalInterface
public interface Halt {

  /**
   * Stops the node. {@link #process} never returns. A test implementation may, and the caller must
   * then do no further work.
   *
   * @param why the message to log
   */
  void halt(String why, Throwable cause);

  /** Logs and ends the process with exit code 70, running no shutdown hook. */
  static Halt process() {
    return (why, cause) -> {
      Logger log = LoggerFactory.getLogger(Halt.class);
      log.error("HALT: {}", why, cause);
      // Logging may be asynchronous, and a halt does not flush it.
      System.err.println("HALT: " + why + ": " + cause);
      Runtime.getRuntime().halt(70);
    };
  }
}
