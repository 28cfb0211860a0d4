package io.varve.node.api;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import java.util.function.Supplier;

/** Answers calls that block, and that the leader may have answered first. */
final class UnaryAnswers {
  private UnaryAnswers() {}

  static <A> void answer(StreamObserver<A> responses, Supplier<A> work) {
    A response;
    try {
      response = work.get();
    } catch (StatusRuntimeException e) {
      responses.onError(passedOn(e));
      return;
    } catch (RuntimeException e) {
      responses.onError(Statuses.of(Errors.of(e)));
      return;
    }
    responses.onNext(response);
    responses.onCompleted();
  }

  /** What to tell the caller of a refusal here, or of the end of a call to the leader. */
  static StatusRuntimeException passedOn(StatusRuntimeException e) {
    return isAnswer(e) ? e : Statuses.of(error(e.getStatus()));
  }

  /** Whether the leader has answered it, details and all. */
  private static boolean isAnswer(StatusRuntimeException e) {
    return e.getTrailers() != null && e.getTrailers().containsKey(Statuses.DETAILS);
  }

  private static Error error(Status status) {
    String why = String.valueOf(status.getDescription());
    return switch (status.getCode()) {
      case FAILED_PRECONDITION -> Errors.of(ErrorCode.ERROR_CODE_FAILED_PRECONDITION, why);
      case UNIMPLEMENTED ->
          Errors.of(
              ErrorCode.ERROR_CODE_UNIMPLEMENTED,
              "the leader runs an older release, which cannot change the cluster");
      case DEADLINE_EXCEEDED -> Errors.of(ErrorCode.ERROR_CODE_DEADLINE_EXCEEDED, why);
      default -> Errors.of(ErrorCode.ERROR_CODE_UNAVAILABLE, why);
    };
  }
}
