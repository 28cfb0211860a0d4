package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.config.DataLayout;
import io.varve.node.disk.DiskDamage;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DurableVotesTest {
  @TempDir Path directory;

  private final List<Object> sent = new ArrayList<>();

  @Test
  void voteIsSentIfTheDirectoryCanBeSynced() throws IOException {
    vote(directory, false);

    assertThat(sent).containsExactly(RequestVoteReplyProto.getDefaultInstance(), Status.Code.OK);
  }

  @Test
  void voteIsWithheldIfTheDirectoryCannotBeSynced() throws IOException {
    vote(directory.resolve("missing"), false);

    assertThat(sent).containsExactly(Status.Code.UNAVAILABLE);
  }

  @Test
  void preVoteNeedsNoSync() throws IOException {
    vote(directory.resolve("missing"), true);

    assertThat(sent).containsExactly(RequestVoteReplyProto.getDefaultInstance(), Status.Code.OK);
  }

  private void vote(Path raftDirectory, boolean preVote) throws IOException {
    try (MemberDisk disk =
        new MemberDisk(new DataLayout(directory), raftDirectory, new DiskDamage(), () -> {})) {
      new DurableVotes(disk)
          .interceptCall(
              new VoteCall(),
              new Metadata(),
              (call, headers) ->
                  new ServerCall.Listener<RequestVoteRequestProto>() {
                    @Override
                    public void onMessage(RequestVoteRequestProto request) {
                      call.sendMessage(RequestVoteReplyProto.getDefaultInstance());
                      call.close(Status.OK, new Metadata());
                    }
                  })
          .onMessage(RequestVoteRequestProto.newBuilder().setPreVote(preVote).build());
    }
  }

  private final class VoteCall extends ServerCall<RequestVoteRequestProto, RequestVoteReplyProto> {
    @Override
    public void request(int messages) {}

    @Override
    public void sendHeaders(Metadata headers) {}

    @Override
    public void sendMessage(RequestVoteReplyProto reply) {
      sent.add(reply);
    }

    @Override
    public void close(Status status, Metadata trailers) {
      sent.add(status.getCode());
    }

    @Override
    public boolean isCancelled() {
      return false;
    }

    @Override
    public MethodDescriptor<RequestVoteRequestProto, RequestVoteReplyProto> getMethodDescriptor() {
      return RaftServerProtocolServiceGrpc.getRequestVoteMethod();
    }
  }
}
