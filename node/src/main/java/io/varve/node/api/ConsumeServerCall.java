package io.varve.node.api;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.varve.node.groups.GroupManager;
import io.varve.node.groups.GroupRequests;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.ConsumeRequest;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Join;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Validates a consumer's stream messages and passes them on with flow control. */
final class ConsumeServerCall implements StreamObserver<ConsumeRequest> {
  /** Messages that may queue for a coordinator round; some clients send one answer per message. */
  private static final int WINDOW = 256;

  private final ServerCallStreamObserver<ConsumeResponse> call;
  private final ConsumerSink<ConsumeResponse> sink;
  private final GroupRequests requests;
  private final Function<Join, GroupManager.Call> open;

  private GroupManager.@Nullable Call joined;
  private boolean refused;

  ConsumeServerCall(
      ServerCallStreamObserver<ConsumeResponse> call,
      ConsumerSink<ConsumeResponse> sink,
      GroupRequests requests,
      Function<Join, GroupManager.Call> open) {
    this.call = call;
    this.sink = sink;
    this.requests = requests;
    this.open = open;
    call.disableAutoRequest();
    call.request(WINDOW);
  }

  @Override
  public void onNext(ConsumeRequest request) {
    if (refused) {
      return;
    }
    try {
      if (request.hasJoin() == (joined != null)) {
        throw Fields.invalid("join", "must be set in a call's first message, and in no other");
      }
      requests.check(request);
    } catch (ErrorException e) {
      refused = true;
      sink.refuse(e.error());
      return;
    }
    if (joined == null) {
      joined = open.apply(request.getJoin());
    }
    joined.onRequest(request, () -> call.request(1));
  }

  @Override
  public void onCompleted() {
    if (joined == null) {
      sink.completed();
    } else if (!refused) {
      joined.leave();
    }
  }

  @Override
  public void onError(Throwable cancelled) {
    // The sink notifies the call's handler.
  }
}
