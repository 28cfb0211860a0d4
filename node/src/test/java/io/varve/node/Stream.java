package io.varve.node;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.varve.testing.Eventually;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Queues a stream's responses for a test to consume. */
public final class Stream<Q, A> implements ClientResponseObserver<Q, A> {

  private final BlockingQueue<A> answers = new LinkedBlockingQueue<>();
  private final CompletableFuture<Status> end = new CompletableFuture<>();
  private final boolean manual;
  private ClientCallStreamObserver<Q> call;

  /** Creates a stream with automatic flow control. */
  public Stream() {
    this(false);
  }

  /** Creates a stream. If manual, responses arrive only after {@link #request}. */
  public Stream(boolean manual) {
    this.manual = manual;
  }

  @Override
  public void beforeStart(ClientCallStreamObserver<Q> requests) {
    call = requests;
    if (manual) {
      requests.disableAutoRequestWithInitial(0);
    }
  }

  public void request(int count) {
    call.request(count);
  }

  public void cancel() {
    call.cancel("by the test", null);
  }

  @Override
  public void onNext(A answer) {
    answers.add(answer);
  }

  @Override
  public void onError(Throwable failure) {
    end.complete(Status.fromThrowable(failure));
  }

  @Override
  public void onCompleted() {
    end.complete(Status.OK);
  }

  /** Returns the next response, or fails the test on timeout. */
  public A next() throws InterruptedException {
    A answer = answers.poll(Eventually.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    if (answer == null) {
      throw new AssertionError("no answer came; the stream: " + end);
    }
    return answer;
  }

  /** Returns the number of queued responses. */
  public int waiting() {
    return answers.size();
  }

  /** Waits for the stream's final status. */
  public Status end() throws Exception {
    return end.get(Eventually.TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
  }

  public boolean isEnded() {
    return end.isDone();
  }
}
