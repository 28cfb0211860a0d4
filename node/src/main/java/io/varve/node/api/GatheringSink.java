package io.varve.node.api;

import io.varve.node.read.MessageSink;
import io.varve.proto.v1.ConsumeResponse;
import io.varve.proto.v1.Error;
import java.util.function.Function;

/** Merges all messages for a consumer into one response. */
final class GatheringSink<A> implements MessageSink<ConsumeResponse> {
  private final MessageSink<A> caller;
  private final Function<ConsumeResponse, A> response;
  private final ConsumeResponse.Builder all = ConsumeResponse.newBuilder();

  GatheringSink(MessageSink<A> caller, Function<ConsumeResponse, A> response) {
    this.caller = caller;
    this.response = response;
  }

  @Override
  public boolean isReady() {
    return true;
  }

  @Override
  public void next(ConsumeResponse message) {
    all.mergeFrom(message);
  }

  @Override
  public void completed() {
    caller.next(response.apply(all.build()));
    caller.completed();
  }

  @Override
  public void failed(Error error) {
    caller.failed(error);
  }

  @Override
  public void onReady(Runnable action) {}

  @Override
  public void onCancel(Runnable action) {
    caller.onCancel(action);
  }
}
