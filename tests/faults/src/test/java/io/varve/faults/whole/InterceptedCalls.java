package io.varve.faults.whole;

import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.varve.cli.moves.LogMover;
import io.varve.cli.moves.MoveSide;
import io.varve.client.VarveClient;
import io.varve.client.internal.api.InternalClient;
import io.varve.node.moves.ImageReader;
import io.varve.proto.v1.ImageChunk;
import io.varve.proto.v1.ReadLogImageResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/** Lets a test act around the calls of a move's command. */
record InterceptedCalls(VarveClient client, Interceptor interceptor) implements MoveSide.Calls {
  static final Interceptor NONE = (request, call) -> call.get();

  interface Interceptor {
    /** Returns the response, which is usually that of {@code call}. */
    Object around(Object request, Supplier<Object> call);
  }

  /** Ends a command as a kill would: it cleans nothing up. */
  static final class Killed extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  static LogMover mover(World from, World to, String log, Interceptor interceptor) {
    return new LogMover(
        new MoveSide(new InterceptedCalls(from.client, interceptor), log),
        new MoveSide(new InterceptedCalls(to.client, interceptor), log),
        false);
  }

  static void repeatWhileKilled(Runnable command) {
    while (true) {
      try {
        command.run();
        return;
      } catch (Killed e) {
        // The operator runs it again.
      }
    }
  }

  /** Changes a chunk as a faulty source would, which computes a matching digest. */
  static Interceptor tampering(int section, UnaryOperator<ByteString> change) {
    return (request, call) -> {
      Object response = call.get();
      if (response instanceof ReadLogImageResponse read
          && read.getChunk().getFrom().getSection() == section) {
        ImageChunk.Builder chunk =
            read.getChunk().toBuilder().setContent(change.apply(read.getChunk().getContent()));
        ByteString digest = ImageReader.digest(chunk.build());
        chunk.getToBuilder().setDigest(digest);
        return read.toBuilder().setChunk(chunk).build();
      }
      return response;
    };
  }

  @Override
  @SuppressWarnings("unchecked") // interceptors keep the response's type
  public <Q, R> CompletableFuture<R> call(MethodDescriptor<Q, R> method, Q request) {
    try {
      return CompletableFuture.completedFuture(
          (R)
              interceptor.around(
                  request, () -> InternalClient.of(client).call(method, request).join()));
    } catch (CompletionException e) {
      return CompletableFuture.failedFuture(e);
    }
  }
}
