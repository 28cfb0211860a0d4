package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.FireTimers;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Timer;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.audit.StoreAudit;
import java.nio.ByteBuffer;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The limits and the index of timers, which histories of the model do not reach. */
class TimerStoreTest extends ReopenedStoreTest {
  private static NewEvent.Builder set(String name) {
    NewEvent.Builder entry = NewEvent.newBuilder().setType("T");
    entry.getTimerBuilder().setSource("a").setName(name).getAtBuilder().setSeconds(0);
    return entry;
  }

  @Test
  void timerBelowLevel6IsRejectedWithOlderReleasesError() {
    bootstrap(5);

    assertThat(append(set("t")))
        .isEqualTo(
            new Refused(
                Refusal.INVALID_ARGUMENT,
                "append.events[0].source",
                "append.events[0].source: an event needs a source"));
  }

  @Test
  void fullLogRefusesNewTimersUntilOneIsCancelled() {
    bootstrap(6);
    append(set("first"));
    try (RawStore raw = RawStore.open(store, false)) {
      raw.put(
          "meta",
          new byte[] {0x0C},
          ByteBuffer.allocate(24).putLong(TimerState.MAX_PENDING).array());
    }

    assertThat(((Refused) append(set("second"))).refusal()).isEqualTo(Refusal.TOO_MANY_TIMERS);
    append(
        NewEvent.newBuilder()
            .setTimer(Timer.newBuilder().setSource("a").setName("first").setCancel(true)));
    assertThat(append(set("second"))).isInstanceOf(Appended.class);
  }

  @Test
  void oneCommandFiresAboutFourMebibytes() {
    bootstrap(6);
    for (int i = 0; i < 6; i++) {
      append(set("t" + i).setData(ByteString.copyFrom(new byte[1 << 20])));
    }
    Command.Builder fire =
        Command.newBuilder()
            .setFormat(6)
            .setFireTimers(FireTimers.newBuilder().addLogs("default").setMaxPerLog(100));
    fire.getFireTimersBuilder().getStampedBuilder().setSaltSeed(Planner.id(3));

    assertThat(((Appended) apply(fire).get(0)).lastPosition()).isEqualTo(6 + 2 * 4);
    assertThat(((Appended) apply(fire).get(0)).lastPosition()).isEqualTo(6 + 2 * 6);
  }

  @Test
  void auditFindsATimerThatIsNotIndexed() {
    bootstrap(6);
    append(set("t"));
    assertThat(StoreAudit.run(store).problems()).isEmpty();
    try (RawStore raw = RawStore.open(store, false)) {
      raw.delete("meta", ByteBuffer.allocate(17).put((byte) 0x0D).putLong(0).putLong(1).array());
    }

    assertThat(StoreAudit.run(store).problems())
        .singleElement()
        .asString()
        .contains("1 timers are pending, 0 are indexed");
  }

  private void erase(long position) {
    apply(inspect(log -> Planner.erase(log, List.of(position), 0)).toBuilder());
  }

  private void expire(Long... positions) {
    apply(
        inspect(log -> Planner.expire(log.stretches(List.of(positions), Long.MAX_VALUE)))
            .toBuilder());
  }

  private long newestExpired(FilterItem.Builder item) {
    return inspect(log -> log.newestExpired(Filter.newBuilder().addAnyOf(item).build()));
  }

  @Test
  void noticeOfATimerThatExpiredAtLevel6IsNoGap() {
    bootstrap(6);
    append(set("t"));
    erase(1);
    expire(1L, 2L);

    FilterItem.Builder notices = FilterItem.newBuilder().addTypes("_varve/ErasureNotice");
    assertThat(newestExpired(FilterItem.newBuilder().addTags("email:a"))).isZero();
    assertThat(newestExpired(notices)).isZero();
    assertThat(newestExpired(notices.setSource("_varve/timers/a"))).isEqualTo(2);
  }

  @Test
  void expiredIntentsCountOnlyForSystemTags() {
    bootstrap(7);
    NewEvent.Builder intent = NewEvent.newBuilder().setSource("_varve/intents/c").setType("T");
    append(intent.clone().addTags("custom"));
    append(intent.addTags("_varve/user:ada"));
    expire(1L, 2L);

    assertThat(newestExpired(FilterItem.newBuilder().addTags("custom"))).isZero();
    assertThat(newestExpired(FilterItem.newBuilder().addTags("_varve/user:ada"))).isEqualTo(2);
  }

  @Test
  void erasureRemovesTheDueTimeFromTheState() {
    bootstrap(7);
    for (int day = 1; day <= 2; day++) {
      NewEvent.Builder timer = set("t" + day);
      timer.getTimerBuilder().getAtBuilder().setSeconds(86_400L * day);
      append(timer);
    }
    erase(1);

    assertThat(inspect(LogReader::timerState)).contains(new TimerState(1, TimerSlot.FIRST));
  }

  @Test
  void expiredTimerNoticeAtLevel6DoesNotHideEarlierApplicationNotice() {
    bootstrap(6);
    append(NewEvent.newBuilder().setSource("presence/a").setType("Seen"));
    erase(1);
    append(set("t"));
    erase(3);
    expire(1L, 2L, 3L, 4L);

    // A reader that has a copy of position 1 learns of its erasure only through the notices' bound.
    assertThat(newestExpired(FilterItem.newBuilder().addTypes("Seen"))).isZero();
    assertThat(newestExpired(FilterItem.newBuilder().addTypes("_varve/ErasureNotice")))
        .isEqualTo(2);
    assertThat(hasNoticeGapUnder("presence/")).isTrue();
    assertThat(hasNoticeGapUnder("account/")).isFalse();
  }

  private boolean hasNoticeGapUnder(String prefix) {
    Filter notices =
        Filter.newBuilder()
            .addAnyOf(FilterItem.newBuilder().addTypes("_varve/ErasureNotice"))
            .build();
    return inspect(log -> {
      try (EventCursor events = log.under(List.of(prefix), notices, 1, Direction.FORWARD)) {
        return events.next().filter(StoredEvent::isMissing).isPresent();
      }
    });
  }
}
