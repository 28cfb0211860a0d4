package io.varve.node.read;

import static io.varve.node.Requests.append;
import static io.varve.node.Requests.ofType;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.LocalReplicator;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.SubscribeRequest;
import io.varve.proto.v1.SubscribeResponse;
import io.varve.statemachine.validation.AppendLimits;
import io.varve.statemachine.validation.AppendValidator;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the combined cost of many subscriptions on one node. */
@Timeout(120)
@Tag("integration")
class ManySubscriptionsTest {

  private static final int IDLE = 1_000;
  private static final int BUSY = 100;

  @TempDir private Path directory;
  private LocalReplicator raft;
  private CountingReader counting;
  private LogReads reads;

  @BeforeEach
  void start() {
    raft = new LocalReplicator(directory, 1_000);
    counting = new CountingReader(raft.logs());
    reads =
        new LogReads(
            counting.logs,
            raft,
            new AppendValidator(AppendLimits.defaults()),
            () -> LocalReplicator.LOG_IDENTITY,
            ReadLimits.defaults(),
            DiskHistories.none());
    raft.onHeadMoved(reads::headMoved);
  }

  @AfterEach
  void stop() {
    reads.close();
    raft.close();
  }

  private void commit(Append append) {
    raft.replicate(TestCluster.command(append)).join();
  }

  private Follower follow(SubscribeRequest.Builder request) {
    Follower follower = new Follower();
    reads.subscribe(request.build(), follower, System.nanoTime() + TimeUnit.SECONDS.toNanos(60));
    return follower;
  }

  @Test
  void liveSubscriptionsShareOneStoreReadPerEvent() {
    for (int i = 0; i < 50; i++) {
      commit(append("old", "T"));
    }
    List<Follower> idle = new ArrayList<>();
    for (int i = 0; i < IDLE; i++) {
      // Sources and filters that match no event.
      idle.add(
          follow(
              i % 2 == 0
                  ? SubscribeRequest.newBuilder().setSource("nobody-" + i)
                  : SubscribeRequest.newBuilder().setFilter(ofType("Nothing-" + i))));
    }
    List<Follower> busy = new ArrayList<>();
    for (int i = 0; i < BUSY; i++) {
      busy.add(follow(SubscribeRequest.newBuilder()));
    }
    Eventually.holds(
        "all to catch up",
        () ->
            idle.stream().allMatch(f -> f.caughtUp.get() > 0)
                && busy.stream().allMatch(f -> f.caughtUp.get() > 0));
    assertThat(reads.openCursors()).isZero();

    long before = counting.events.get();
    long tailBefore = reads.tailEventsRead();
    int live = 2_000;
    for (int i = 0; i < live; i++) {
      commit(append("busy-" + i % 7, "T"));
    }
    Eventually.holds(
        "all to follow", () -> busy.stream().allMatch(f -> f.events.get() == 50 + live));

    assertThat(busy).allSatisfy(f -> assertThat(f.faults).hasValue(0));
    assertThat(idle).allSatisfy(f -> assertThat(f.events).hasValue(0));
    // Without a shared tail, each subscription would read every event again.
    assertThat(counting.events.get() - before).isEqualTo(live);
    assertThat(reads.tailEventsRead() - tailBefore).isEqualTo(live);
    assertThat(reads.openCursors()).isZero();
    assertThat(reads.openStreams()).isEqualTo(IDLE + BUSY);
    idle.forEach(Follower::cancel);
    busy.forEach(Follower::cancel);
    Eventually.holds("their end", () -> reads.openStreams() == 0);
  }

  @Test
  void stalledSubscriberHoldsNoCursorAndCausesNoReads() {
    Follower stuck = new Follower();
    stuck.ready = false;
    reads.subscribe(
        SubscribeRequest.getDefaultInstance(),
        stuck,
        System.nanoTime() + TimeUnit.SECONDS.toNanos(60));
    for (int i = 0; i < 500; i++) {
      commit(append("s", "T"));
    }
    assertThat(reads.openCursors()).isZero();
    assertThat(counting.events).hasValue(0);
    assertThat(stuck.events).hasValue(0);
    stuck.ready = true;
    stuck.onReady.run();
    Eventually.holds("it to catch up", () -> stuck.events.get() == 500);
    assertThat(stuck.faults).hasValue(0);
  }

  /** A subscriber that counts events and detects gaps. */
  private static final class Follower implements MessageSink<SubscribeResponse> {
    final AtomicInteger events = new AtomicInteger();
    final AtomicInteger caughtUp = new AtomicInteger();
    final AtomicInteger faults = new AtomicInteger();
    volatile boolean ready = true;
    volatile Runnable onReady = () -> {};
    private volatile Runnable onCancel = () -> {};
    private long last;

    void cancel() {
      onCancel.run();
    }

    @Override
    public boolean isReady() {
      return ready;
    }

    @Override
    public void next(SubscribeResponse sent) {
      SubscribeResponse message =
          sent.getBatch().getEventsCount() > 0 ? sent : PacedSink.asReceived(sent);
      for (RecordedEvent event : message.getBatch().getEventsList()) {
        if (event.getPosition() != last + 1) {
          faults.incrementAndGet();
        }
        last = event.getPosition();
      }
      events.addAndGet(message.getBatch().getEventsCount());
      if (message.hasCaughtUp()) {
        caughtUp.incrementAndGet();
      }
    }

    @Override
    public void completed() {
      faults.incrementAndGet();
    }

    @Override
    public void failed(Error error) {
      faults.incrementAndGet();
    }

    @Override
    public void onReady(Runnable action) {
      onReady = action;
    }

    @Override
    public void onCancel(Runnable action) {
      onCancel = action;
    }
  }
}
