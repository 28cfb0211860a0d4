package io.varve.node.read;

import io.varve.proto.v1.ReadResponse;
import io.varve.statemachine.LogReader;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Streams the events that exist when the read starts. */
final class FiniteRead extends ServerStream<ReadResponse> {

  private final ReadPages pages;

  /** Observes each sent message. */
  private final Consumer<ReadResponse> sent;

  FiniteRead(
      Executor workers,
      MessageSink<ReadResponse> sink,
      Runnable whenOver,
      LogReader reader,
      ReadPages pages,
      Consumer<ReadResponse> sent) {
    super(workers, reader, sink, whenOver);
    this.pages = pages;
    this.sent = sent;
  }

  @Override
  boolean step() {
    pages.next(cursor()).ifPresent(sent.andThen(sink()::next));
    if (pages.isExhausted()) {
      complete();
    }
    return !pages.isExhausted();
  }
}
