package io.varve.node.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.Status;
import io.grpc.Status.Code;
import io.varve.node.LocalNode;
import io.varve.node.records.CommandFactory;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendRequest;
import io.varve.proto.v1.GetHeadRequest;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.Intents;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that replays its Raft log passes through old format levels. */
class ActiveLevelTest {
  @Test
  void formatLevelErrorsAreRetryableUntilNodeCatchesUp(@TempDir Path directory) {
    Append plain =
        Append.newBuilder().addEvents(NewEvent.newBuilder().setSource("s").setType("T")).build();
    Append.Builder reaction = plain.toBuilder();
    reaction.getReactionBuilder().setGroupId(CommandFactory.seed()).setSource("s").setVersion(1);
    Append.Builder intent = plain.toBuilder();
    intent.getEventsBuilder(0).setSource(Intents.SOURCES + "device");
    try (LocalNode node = new LocalNode(directory)) {
      List<ThrowingCallable> calls =
          List.of(
              () ->
                  node.stub()
                      .append(AppendRequest.newBuilder().setLog("tenant").setAppend(plain).build()),
              () -> node.stub().append(AppendRequest.newBuilder().setAppend(reaction).build()),
              () -> node.stub().append(AppendRequest.newBuilder().setAppend(intent).build()));
      assertThat(calls)
          .map(ActiveLevelTest::code)
          .containsExactly(Code.NOT_FOUND, Code.FAILED_PRECONDITION, Code.INVALID_ARGUMENT);

      node.ready.set(false);

      assertThat(calls).map(ActiveLevelTest::code).containsOnly(Code.UNAVAILABLE);

      GetHeadRequest head = GetHeadRequest.newBuilder().setLog("tenant").build();
      assertThat(code(() -> node.stub().getHead(head))).isEqualTo(Code.NOT_FOUND);
      node.raft.setMajority(false);
      assertThat(
              code(() -> node.stub().withDeadlineAfter(300, TimeUnit.MILLISECONDS).getHead(head)))
          .isIn(Code.UNAVAILABLE, Code.DEADLINE_EXCEEDED);
    }
  }

  private static Code code(ThrowingCallable call) {
    return Status.fromThrowable(catchThrowable(call)).getCode();
  }
}
