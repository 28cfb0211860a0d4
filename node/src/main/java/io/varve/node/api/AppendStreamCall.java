package io.varve.node.api;

import com.google.protobuf.ByteString;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.varve.node.routing.AppendRouter;
import io.varve.node.routing.AppendSession;
import io.varve.node.routing.Destination;
import io.varve.node.routing.Forwarding;
import io.varve.node.wire.Errors;
import io.varve.proto.features.Feature;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendStreamRequest;
import io.varve.proto.v1.AppendStreamResponse;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.FurtherAppend;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One AppendStream call. Applies backpressure when too many appends are in flight. */
final class AppendStreamCall extends ServerCall.Listener<AppendStreamRequest>
    implements AppendSession.Sink {

  /** In-flight appends per stream before backpressure starts. */
  private static final int MAX_UNANSWERED = 1_024;

  private static final long MAX_UNANSWERED_BYTES = 16L << 20;

  // Messages that may still arrive after backpressure starts.
  private static final int SINGLES_AHEAD = 128;
  private static final int FRAMES_AHEAD = 16;

  /** A batch of responses is flushed at this size. */
  private static final int ANSWER_BYTES = 64 << 10;

  private final ServerCall<AppendStreamRequest, AppendStreamResponse> call;
  private final LogGates gates;
  private final Optional<AuthenticatedCall<?, ?>> caller = AuthenticatedCall.current();
  private final InboundWindow window;
  private final AppendSession session;

  private final boolean frames;

  /**
   * Once set, further requests are ignored; the stream fails with it after the pending responses.
   */
  private volatile @Nullable Error broken;

  // Accessed only by the thread that is sending responses.
  private boolean headersSent;
  private final List<AppendStreamResponse> answers = new ArrayList<>();
  private int answerBytes;

  private AppendStreamCall(
      ServerCall<AppendStreamRequest, AppendStreamResponse> call,
      Metadata headers,
      LogGates gates,
      AppendRouter router) {
    this.call = call;
    this.gates = gates;
    this.frames = Feature.FRAMES.isAnnouncedIn(headers);
    this.window =
        new InboundWindow(
            frames ? FRAMES_AHEAD : SINGLES_AHEAD,
            MAX_UNANSWERED,
            MAX_UNANSWERED_BYTES,
            call::isReady,
            call::request);
    this.session =
        router.open(
            this,
            headers.containsKey(Forwarding.FORWARDED),
            MAX_UNANSWERED + (frames ? FRAMES_AHEAD * Feature.MAX_FRAME_APPENDS : SINGLES_AHEAD));
  }

  static ServerCall.Listener<AppendStreamRequest> start(
      ServerCall<AppendStreamRequest, AppendStreamResponse> call,
      Metadata headers,
      LogGates gates,
      AppendRouter router) {
    AppendStreamCall started = new AppendStreamCall(call, headers, gates, router);
    started.window.askForMore();
    return started;
  }

  @Override
  public void onMessage(AppendStreamRequest request) {
    int further = request.getFurtherCount();
    if (broken == null && further >= (frames ? Feature.MAX_FRAME_APPENDS : 1)) {
      String limit =
          frames
              ? "the limit is " + (Feature.MAX_FRAME_APPENDS - 1)
              : "that needs the header varve-features: frames";
      broken = Errors.invalid("further", "further has " + further + " appends; " + limit);
      session.finish();
    }
    if (broken != null) {
      return;
    }
    session.together(() -> {
      long bytes =
          take(
              request.getLog(),
              request.getLogIdentity(),
              request.getAppend(),
              request.getTimeoutMillis());
      for (FurtherAppend next : request.getFurtherList()) {
        boolean sameLog = next.getLog().isEmpty();
        bytes +=
            take(
                sameLog ? request.getLog() : next.getLog(),
                sameLog && next.getLogIdentity().isEmpty()
                    ? request.getLogIdentity()
                    : next.getLogIdentity(),
                next.getAppend(),
                next.getTimeoutMillis());
      }
      window.arrived(1 + further, bytes);
    });
  }

  /** Returns how many bytes are held until the append is answered. */
  private int take(String log, ByteString identity, Append sent, int timeoutMillis) {
    Optional<Error> denied = caller.flatMap(known -> known.check(log, sent));
    LogGates.Admitted admitted =
        denied.isPresent()
            ? new LogGates.Admitted(Destination.UNDISCLOSED, denied)
            : gates.admit(log, identity, sent);
    if (admitted.refusal().isPresent()) {
      session.refuse(admitted.destination(), admitted.refusal().get());
      return 0;
    }
    Append append = caller.isPresent() ? caller.get().attributed(sent) : sent;
    session.append(admitted.destination(), append, CallDeadline.ofStreamed(timeoutMillis));
    return append.getSerializedSize();
  }

  @Override
  public void onHalfClose() {
    session.finish();
  }

  @Override
  public void onCancel() {
    session.cancel();
  }

  @Override
  public void onReady() {
    window.askForMore();
  }

  @Override
  public void answer(AppendStreamResponse response, int appendBytes) {
    answers.add(response);
    answerBytes += response.getSerializedSize();
    if (!frames || answerBytes >= ANSWER_BYTES) {
      flush();
    }
    window.answered(appendBytes);
  }

  @Override
  public void flush() {
    if (!answers.isEmpty() && !call.isCancelled()) {
      if (!headersSent) {
        headersSent = true;
        call.sendHeaders(new Metadata());
      }
      AppendStreamResponse first = answers.get(0);
      call.sendMessage(
          answers.size() == 1
              ? first
              : first.toBuilder().addAllFurther(answers.subList(1, answers.size())).build());
    }
    answers.clear();
    answerBytes = 0;
  }

  @Override
  public void ended() {
    Error error = broken;
    close(error == null ? Status.OK.asRuntimeException() : Statuses.of(error));
  }

  @Override
  public void failed() {
    close(
        Statuses.of(
            Errors.of(
                ErrorCode.ERROR_CODE_INTERNAL,
                "internal server error; the outcome of unanswered appends is unknown")));
  }

  private void close(StatusRuntimeException end) {
    if (!call.isCancelled()) {
      Statuses.close(call, end);
    }
  }
}
