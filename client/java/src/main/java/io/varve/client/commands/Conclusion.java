package io.varve.client.commands;

import io.varve.client.NewEvent;
import java.util.List;
import java.util.Optional;

/**
 * Maps a command's decision to the events to append. They are appended under the decision's
 * conditions, with its timers and shares unless it rejects.
 */
@FunctionalInterface
public interface Conclusion {
  /**
   * The events to append. Called for each attempt, on the thread that ran {@code handle()}.
   *
   * @param decided the command's events; none if it rejects
   */
  List<NewEvent> events(List<NewEvent> decided, Optional<Rejection> rejection);
}
