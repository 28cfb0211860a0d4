package io.varve.node.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.junit.jupiter.api.Test;

class AppendOrderTest {

  /** The requests passed to the follower, in order; {@code written} holds their replies. */
  private final List<AppendEntriesRequestProto> dispatched = new ArrayList<>();

  private final List<CompletableFuture<AppendEntriesReplyProto>> written = new ArrayList<>();
  private final long limit = 1 << 20;

  private final AppendOrder order = new AppendOrder(this::write, limit);

  private CompletableFuture<AppendEntriesReplyProto> write(AppendEntriesRequestProto request) {
    dispatched.add(request);
    written.add(new CompletableFuture<>());
    return written.get(written.size() - 1);
  }

  private static AppendEntriesRequestProto entries(long term, long first, long last) {
    AppendEntriesRequestProto.Builder request =
        AppendEntriesRequestProto.newBuilder().setLeaderTerm(term);
    for (long index = first; index <= last; index++) {
      request.addEntries(LogEntryProto.newBuilder().setTerm(term).setIndex(index));
    }
    return request.build();
  }

  private void finish(int number) {
    written.get(number).complete(AppendEntriesReplyProto.getDefaultInstance());
  }

  @Test
  void contiguousRequestsAreDispatchedImmediately() throws IOException {
    List<AppendEntriesRequestProto> sent =
        List.of(entries(1, 5, 5), entries(1, 6, 8), entries(1, 9, 9));
    for (AppendEntriesRequestProto request : sent) {
      assertThat(order.append(request)).isNotDone();
    }
    assertThat(dispatched).isEqualTo(sent);
  }

  @Test
  void overlappingRetryWaitsForPendingWrites() throws IOException {
    var unused = order.append(entries(1, 5, 5));
    unused = order.append(entries(1, 6, 6));
    CompletableFuture<AppendEntriesReplyProto> again = order.append(entries(1, 6, 8));
    CompletableFuture<AppendEntriesReplyProto> next = order.append(entries(1, 9, 9));
    finish(0);
    assertThat(dispatched).hasSize(2);

    finish(1);
    assertThat(dispatched.subList(2, 4)).containsExactly(entries(1, 6, 8), entries(1, 9, 9));
    assertThat(again).isNotDone();
    finish(2);
    assertThat(again).isDone();
    assertThat(next).isNotDone();
  }

  @Test
  void requestFromNewTermWaitsEvenIfIndexesAreContiguous() throws IOException {
    var unused = order.append(entries(1, 5, 5));
    unused = order.append(entries(2, 6, 6));
    assertThat(dispatched).containsExactly(entries(1, 5, 5));
    written.get(0).completeExceptionally(new IOException("the disk"));
    assertThat(dispatched).containsExactly(entries(1, 5, 5), entries(2, 6, 6));
  }

  @Test
  void heartbeatsNeverWait() throws IOException {
    var unused = order.append(entries(1, 5, 5));
    unused = order.append(entries(1, 5, 5));
    unused = order.append(entries(1, 6, 5));
    assertThat(dispatched).containsExactly(entries(1, 5, 5), entries(1, 6, 5));
  }

  @Test
  void serverExceptionDoesNotBlockLaterRequests() throws IOException {
    List<Long> asked = new ArrayList<>();
    AppendOrder failing =
        new AppendOrder(
            request -> {
              asked.add(request.getEntries(0).getIndex());
              throw new ServerNotReadyException("paused");
            },
            limit);
    assertThat(failing.append(entries(1, 5, 5)))
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(ServerNotReadyException.class);
    assertThat(failing.append(entries(1, 5, 5))).isCompletedExceptionally();
    assertThat(asked).containsExactly(5L, 5L);
  }

  @Test
  void requestsOverMemoryLimitAreRejected() throws IOException {
    AppendOrder small = new AppendOrder(this::write, 1);
    var unused = small.append(entries(1, 5, 5));
    unused = small.append(entries(1, 5, 6));
    assertThatThrownBy(() -> small.append(entries(1, 7, 7)))
        .isInstanceOf(ServerNotReadyException.class);
  }
}
