package io.varve.node.raft;

import java.io.IOException;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.exceptions.RaftException;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Withholds a vote until it is durable. Ratis syncs the vote file but not its directory, so after a
 * power cut the node could vote twice in one term.
 *
 * <p>A pre-vote promises nothing, and is answered at once. If it timed out on a slow disk, no term
 * would start, and {@link ElectionTimeouts} would never back off.
 */
final class DurableVotes implements ServerInterceptor {

  private static final String VOTE = "requestVote";

  private final MemberDisk disk;

  DurableVotes(MemberDisk disk) {
    this.disk = disk;
  }

  @Override
  public <Q, A> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
    Answering<Q, A> answering =
        new Answering<>(call, VOTE.equals(call.getMethodDescriptor().getBareMethodName()));
    ServerCall.Listener<Q> listener = next.startCall(answering, headers);
    if (!answering.vote) {
      return listener;
    }
    return new SimpleForwardingServerCallListener<>(listener) {
      @Override
      public void onMessage(Q request) {
        answering.vote = !((RequestVoteRequestProto) request).getPreVote();
        super.onMessage(request);
      }
    };
  }

  private final class Answering<Q, A> extends SimpleForwardingServerCall<Q, A> {

    private volatile boolean vote;
    private boolean refused;

    Answering(ServerCall<Q, A> call, boolean vote) {
      super(call);
      this.vote = vote;
    }

    @Override
    public void sendMessage(A message) {
      if (vote) {
        try {
          disk.syncNames();
        } catch (IOException e) {
          disk.onDiskFailure("a vote cannot be written", e);
          refused = true;
          super.close(Status.UNAVAILABLE.withDescription("the disk failed"), new Metadata());
          return;
        }
      }
      super.sendMessage(message);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      if (refused) {
        return;
      }
      // Protocol errors are RaftExceptions; any other IOException may be a disk failure.
      Throwable cause = status.getCause();
      if (cause instanceof IOException && !(cause instanceof RaftException)) {
        disk.onSuspicion(cause);
      }
      super.close(status, trailers);
    }
  }
}
