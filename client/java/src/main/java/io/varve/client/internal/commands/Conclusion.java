package io.varve.client.internal.commands;

import io.varve.client.NewEvent;
import java.util.List;

/**
 * Maps a command's decision to the events to append under its conditions. Called for each attempt,
 * on the thread that ran {@code handle()}.
 */
public interface Conclusion {
  /** The events to append instead of the command's, with its timers and shares. */
  List<NewEvent> accepted(List<NewEvent> decided);

  /** The events to append for the command's {@code Rejection}. */
  List<NewEvent> rejected(Object rejection);
}
