package io.varve.node.routing;

import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.Error;

/** The result of one append attempt. */
sealed interface RouteResult {

  /** A final result for the caller. */
  record Answered(AppendStreamResponse response, Effect effect) implements RouteResult {}

  /**
   * This attempt definitely appended nothing and can be retried.
   *
   * @param error the caller's response if there is no retry
   */
  record Returned(Error error) implements RouteResult {}

  /** What an answered append did to the log. */
  enum Effect {
    NONE,
    COMMITTED,
    UNKNOWN
  }
}
