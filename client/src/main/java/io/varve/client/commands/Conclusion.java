package io.varve.client.commands;

import io.varve.client.NewEvent;
import java.util.List;
import java.util.Optional;

/** Makes what is appended of what a command has decided. It lands under that decision's checks. */
@FunctionalInterface
public interface Conclusion {
  /**
   * The events to append. Called for each attempt, on the thread that ran {@code handle()} or waits
   * for it.
   *
   * @param decided the command's events; none if it rejects
   */
  List<NewEvent> events(List<NewEvent> decided, Optional<Rejection> rejection);
}
