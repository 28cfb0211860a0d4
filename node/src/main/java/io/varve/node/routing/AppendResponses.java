package io.varve.node.routing;

import com.google.protobuf.ByteString;
import io.varve.node.pipeline.PipelineAnswer;
import io.varve.node.pipeline.PipelineAnswer.Decided;
import io.varve.node.pipeline.PipelineAnswer.NotAppended;
import io.varve.node.pipeline.PipelineAnswer.Unknown;
import io.varve.node.routing.RouteResult.Answered;
import io.varve.node.routing.RouteResult.Effect;
import io.varve.node.routing.RouteResult.Returned;
import io.varve.node.wire.Errors;
import io.varve.node.wire.Outcomes;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.statemachine.AppendOutcome;
import java.util.function.Supplier;

/** Converts append outcomes to responses. */
final class AppendResponses {

  private final String nodeId;
  private final Supplier<ByteString> logIdentity;

  AppendResponses(String nodeId, Supplier<ByteString> logIdentity) {
    this.nodeId = nodeId;
    this.logIdentity = logIdentity;
  }

  /** Converts the local pipeline's answer. */
  RouteResult of(PipelineAnswer answer) {
    if (answer instanceof Decided decided) {
      return decided(decided.outcome());
    }
    if (answer instanceof NotAppended refused) {
      return switch (refused.reason()) {
        case NOT_LEADER -> new Returned(unavailable(refused.message()));
        case OVERLOADED -> error(ErrorCode.ERROR_CODE_OVERLOADED, refused.message());
        case STORAGE_FULL -> error(ErrorCode.ERROR_CODE_STORAGE_FULL, refused.message());
        case DEADLINE_EXCEEDED -> error(ErrorCode.ERROR_CODE_DEADLINE_EXCEEDED, refused.message());
        case CLOSED, HELD_BACK -> error(unavailable(refused.message()));
      };
    }
    if (answer instanceof PipelineAnswer.Refused refused) {
      return new Answered(
          response().setError(refused.error()).addAllOtherErrors(refused.others()).build(),
          Effect.NONE);
    }
    return unknown(((Unknown) answer).message());
  }

  /** Converts the response to a forwarded append. */
  RouteResult of(AppendStreamResponse response) {
    if (response.hasAppended()) {
      return new Answered(response, Effect.COMMITTED);
    }
    if (response.hasError()) {
      ErrorCode code = response.getError().getCode();
      if (code == ErrorCode.ERROR_CODE_UNAVAILABLE) {
        return new Returned(response.getError());
      }
      if (code == ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN) {
        return new Answered(response, Effect.UNKNOWN);
      }
    }
    return new Answered(response, Effect.NONE);
  }

  /** Builds an error for an append that definitely did not commit. */
  Answered error(Error error) {
    return new Answered(response().setError(error).build(), Effect.NONE);
  }

  Answered error(ErrorCode code, String message) {
    return error(Errors.of(code, message));
  }

  /** Builds an error for an append that may have committed or may still commit. */
  Answered unknown(String message) {
    return new Answered(
        response().setError(Errors.of(ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN, message)).build(),
        Effect.UNKNOWN);
  }

  /** Builds the error of a non-leader that may not forward. */
  Answered doesNotLead() {
    return error(unavailable("node " + nodeId + " is not the leader"));
  }

  /** Ensures that a response carries its destination's identity, not the default log's. */
  AppendStreamResponse ofItsLog(AppendStreamResponse response, Destination destination) {
    return destination.isDefault() || !response.getLogIdentity().equals(logIdentity.get())
        ? response
        : response.toBuilder().setLogIdentity(destination.identity()).build();
  }

  static Error unavailable(String message) {
    return Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, message);
  }

  private Answered decided(AppendOutcome outcome) {
    if (outcome instanceof AppendOutcome.Appended appended) {
      return new Answered(
          response().setAppended(Outcomes.message(appended)).build(), Effect.COMMITTED);
    }
    if (outcome instanceof AppendOutcome.Conflict conflict) {
      return new Answered(response().setConflict(Outcomes.message(conflict)).build(), Effect.NONE);
    }
    return error(Errors.of((AppendOutcome.Refused) outcome));
  }

  private AppendStreamResponse.Builder response() {
    return AppendStreamResponse.newBuilder().setLogIdentity(logIdentity.get());
  }
}
