package io.varve.peers;

import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Reports the end of a call to etcd. A response that is not as expected is a failure. */
final class EtcdAnswer<T> implements StreamObserver<T> {
  private final Predicate<T> expected;
  private final Consumer<@Nullable Throwable> done;
  private @Nullable Throwable failure;

  EtcdAnswer(Predicate<T> expected, Consumer<@Nullable Throwable> done) {
    this.expected = expected;
    this.done = done;
  }

  @Override
  public void onNext(T response) {
    if (!expected.test(response)) {
      failure = new IllegalStateException("a comparison failed, or a key is missing: " + response);
    }
  }

  @Override
  public void onError(Throwable error) {
    done.accept(error);
  }

  @Override
  public void onCompleted() {
    done.accept(failure);
  }
}
