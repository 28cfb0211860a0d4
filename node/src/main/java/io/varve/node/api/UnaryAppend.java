package io.varve.node.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.AppendSession;
import io.varve.node.routing.Destination;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendResponse;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.ErrorCode;
import java.util.function.Function;

/**
 * Runs a unary call as a session with a single append.
 *
 * @param <A> the response type
 */
final class UnaryAppend<A> implements AppendSession.Sink {

  private final ServerCallStreamObserver<A> responses;
  private final Function<AppendResponse, A> convert;

  private UnaryAppend(ServerCallStreamObserver<A> responses, Function<AppendResponse, A> convert) {
    this.responses = responses;
    this.convert = convert;
  }

  /**
   * Submits the append.
   *
   * @param convert maps the outcome to the call's response
   */
  static <A> void start(
      Destination destination,
      Append append,
      ServerCallStreamObserver<A> responses,
      Function<AppendResponse, A> convert,
      AppendRouter router) {
    AppendSession session = router.open(new UnaryAppend<>(responses, convert), false, 1);
    responses.setOnCancelHandler(session::cancel);
    session.append(destination, append, CallDeadline.ofCurrentCall());
    session.finish();
  }

  @Override
  public void answer(AppendStreamResponse answer, int appendBytes) {
    switch (answer.getOutcomeCase()) {
      case APPENDED -> succeed(response(answer).setAppended(answer.getAppended()));
      case CONFLICT -> succeed(response(answer).setConflict(answer.getConflict()));
      case ERROR -> responses.onError(Statuses.of(answer.getError()));
      case OUTCOME_NOT_SET -> failed();
    }
  }

  @Override
  public void ended() {}

  @Override
  public void failed() {
    responses.onError(
        Statuses.of(
            Errors.of(
                ErrorCode.ERROR_CODE_OUTCOME_UNKNOWN,
                "internal server error; the outcome of the append is unknown")));
  }

  private static AppendResponse.Builder response(AppendStreamResponse answer) {
    return AppendResponse.newBuilder().setLogIdentity(answer.getLogIdentity());
  }

  private void succeed(AppendResponse.Builder response) {
    responses.onNext(convert.apply(response.build()));
    responses.onCompleted();
  }
}
