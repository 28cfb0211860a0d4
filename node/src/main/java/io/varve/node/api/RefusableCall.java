package io.varve.node.api;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.util.function.UnaryOperator;

/** A call that any thread can close with an error. Its service sees a cancellation. */
class RefusableCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
  private volatile boolean refused;
  private boolean closed;

  RefusableCall(ServerCall<Q, A> call) {
    super(call);
  }

  final synchronized void refuse(StatusRuntimeException why) {
    if (!closed) {
      closed = true;
      refused = true;
      Statuses.close(delegate(), why);
    }
  }

  @Override
  public synchronized void sendHeaders(Metadata headers) {
    if (!refused) {
      super.sendHeaders(headers);
    }
  }

  @Override
  public synchronized void sendMessage(A message) {
    if (!refused) {
      super.sendMessage(message);
    }
  }

  @Override
  public synchronized void close(Status status, Metadata trailers) {
    if (!refused) {
      closed = true;
      super.close(status, trailers);
    }
  }

  @Override
  public boolean isCancelled() {
    return refused || super.isCancelled();
  }

  /**
   * Wraps the service's listener.
   *
   * @param check returns the message to pass to the service, or throws to reject the call
   * @param onEnd run once, however the call ends
   */
  final ServerCall.Listener<Q> listening(
      ServerCall.Listener<Q> service, UnaryOperator<Q> check, Runnable onEnd) {
    return new ServerCall.Listener<>() {
      private boolean over;

      @Override
      public void onMessage(Q message) {
        if (over || refused) {
          return;
        }
        Q checked;
        try {
          checked = check.apply(message);
        } catch (StatusRuntimeException e) {
          refuse(e);
          onCancel();
          return;
        }
        service.onMessage(checked);
      }

      @Override
      public void onHalfClose() {
        if (!over && !refused) {
          service.onHalfClose();
        }
      }

      @Override
      public void onReady() {
        if (!over && !refused) {
          service.onReady();
        }
      }

      @Override
      public void onCancel() {
        end(service::onCancel);
      }

      @Override
      public void onComplete() {
        end(refused ? service::onCancel : service::onComplete);
      }

      private void end(Runnable callback) {
        if (!over) {
          over = true;
          onEnd.run();
          callback.run();
        }
      }
    };
  }
}
