package io.varve.gateway.endpoints;

import java.util.List;

/** Runs the cluster checks of {@code varve doctor}, which belong to the command line. */
@FunctionalInterface
public interface Diagnosis {
  /** For a gateway that the command line has not started. */
  Diagnosis NONE =
      () ->
          List.of(
              """
              {"severity":"warning","check":"doctor","node":"","seen":"this gateway runs no checks","todo":"run 'varve doctor'"}\
              """);

  /** Blocks until the checks are done, and returns each finding as a JSON object. */
  List<String> findings() throws InterruptedException;
}
