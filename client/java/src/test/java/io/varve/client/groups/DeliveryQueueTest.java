package io.varve.client.groups;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.client.Delivery;
import io.varve.client.Group;
import io.varve.client.GroupSettings;
import io.varve.client.internal.api.Answer;
import io.varve.client.internal.api.DeliveryStream;
import io.varve.client.internal.groups.GroupMessages;
import io.varve.proto.v1.RecordedEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A consumer's deliveries under a simulated clock. The test's thread stands for all handlers. */
class DeliveryQueueTest {
  private Group group =
      new Group("g", "default", false, UUID.randomUUID(), GroupSettings.defaults());
  private final List<Answer> sent = new ArrayList<>();
  private int credit;
  private long nanos;
  private final DeliveryQueue queue = new DeliveryQueue("g", 1, () -> nanos);
  private final DeliveryStream stream =
      new DeliveryStream() {
        @Override
        public Optional<News> poll(Duration timeout) {
          return Optional.empty();
        }

        @Override
        public void grant(int more) {
          credit += more;
        }

        @Override
        public void answer(Answer answer) {
          sent.add(answer);
        }

        @Override
        public void leave() {}

        @Override
        public void close() {}
      };

  @BeforeEach
  void connect() {
    join();
  }

  private void join(Long... cancelled) {
    credit = 0;
    queue.receive(
        stream,
        new DeliveryStream.News(
            Optional.of(group),
            List.of(),
            new Answer.Receipt(List.of(), List.of()),
            false,
            List.of(cancelled)));
  }

  private List<Long> receive(List<Delivery> deliveries, Long... confirmed) {
    credit -= deliveries.size();
    return queue
        .receive(
            stream,
            new DeliveryStream.News(
                Optional.empty(),
                deliveries,
                new Answer.Receipt(List.of(confirmed), List.of()),
                false,
                List.of()))
        .confirmed();
  }

  private void deliver(long number, String source) {
    receive(
        GroupMessages.deliveries(
            List.of(
                io.varve.proto.v1.Delivery.newBuilder()
                    .setNumber(number)
                    .setGroupId(ByteString.copyFrom(new byte[16]))
                    .setLogIdentity(ByteString.copyFrom(new byte[16]))
                    .setLog(group.id().toString())
                    .addEvents(RecordedEvent.newBuilder().setSource(source))
                    .build())));
  }

  private HeldDelivery start(long number, String source) throws InterruptedException {
    deliver(number, source);
    return queue.take().orElseThrow();
  }

  private boolean finish(HeldDelivery held) {
    return queue.finished(held, Answer.acknowledge(held.number()), Long.MAX_VALUE);
  }

  /** Returns whether a handler was interrupted. */
  private boolean advanceClock(long millis) {
    nanos += TimeUnit.MILLISECONDS.toNanos(millis);
    queue.tick();
    return Thread.interrupted();
  }

  @Test
  void timeoutExcludesQueueTimeAndRenewalReceiptsAreNotAcks() throws Exception {
    deliver(1, "a");
    advanceClock(900);
    HeldDelivery held = queue.take().orElseThrow();
    assertThat(List.of(advanceClock(15_000), advanceClock(15_000))).containsOnly(false);
    finish(held);
    assertThat(sent).containsExactly(Answer.moreTime(1), Answer.moreTime(1), Answer.acknowledge(1));
    assertThat(receive(List.of(), 1L, 1L)).isEmpty();
    assertThat(queue.claims()).hasSize(1);
    assertThat(receive(List.of(), 1L)).containsExactly(1L);
    assertThat(queue.claims()).isEmpty();
  }

  @Test
  void deliveryFinishedWhileDisconnectedIsAckedOnReconnect() throws Exception {
    HeldDelivery held = start(1, "a");
    queue.disconnected();
    assertThat(advanceClock(4_999)).isFalse();
    finish(held);
    assertThat(sent).isEmpty();
    join();
    assertThat(sent).containsExactly(Answer.acknowledge(1));
  }

  @Test
  void fiveSecondDisconnectCancelsHandlerWithoutAck() throws Exception {
    HeldDelivery held = start(1, "a");
    queue.disconnected();
    assertThat(advanceClock(5_000)).isTrue();
    join();
    finish(held);
    assertThat(sent).containsExactly(Answer.handBack(1, 0));
  }

  @Test
  void redeliveryWaitsForCancelledHandlerOfSameSource() throws Exception {
    HeldDelivery first = start(1, "a");
    queue.disconnected();
    join(1L);
    assertThat(Thread.interrupted()).isTrue();
    deliver(2, "a");
    assertThat(start(3, "b").number()).isEqualTo(3);
    advanceClock(2_000);
    finish(first);
    advanceClock(0);
    assertThat(queue.take().orElseThrow().number()).isEqualTo(2);
    assertThat(sent).isEmpty();
  }

  @Test
  void timedOutHandlersFreeTheirSlotsUpToALimit() throws Exception {
    for (int i = 0; i < 66; i++) {
      HeldDelivery held = start(i, "s" + i);
      assertThat(advanceClock(30_001)).isTrue();
      assertThat(credit).isOne();
      assertThat(sent).endsWith(Answer.refuse(i, 0, "the handler did not finish within 30000 ms"));
      if (i == 0) {
        assertThat(finish(held)).isFalse();
      }
    }
    start(66, "last");
    assertThatThrownBy(() -> advanceClock(30_001))
        .hasMessageContaining("66 handlers have timed out");
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void loweredTimeoutDoesNotApplyToRunningHandler() throws Exception {
    start(1, "a");
    queue.disconnected();
    group =
        new Group(
            "g",
            "default",
            false,
            group.id(),
            group.settings().withTimeToAnswer(Duration.ofSeconds(1)));
    join();
    assertThat(List.of(advanceClock(30_000), advanceClock(1))).containsExactly(false, true);
  }
}
