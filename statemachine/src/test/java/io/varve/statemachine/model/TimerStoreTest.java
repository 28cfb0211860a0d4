package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.FireTimers;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Timer;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.audit.StoreAudit;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** The limits and the index of timers, which histories of the model do not reach. */
class TimerStoreTest extends ReopenedStoreTest {
  private static NewEvent.Builder set(String name) {
    NewEvent.Builder entry = NewEvent.newBuilder().setType("T");
    entry.getTimerBuilder().setSource("a").setName(name).getAtBuilder().setSeconds(0);
    return entry;
  }

  @Test
  void belowItsLevelATimerIsRefusedAsReleasedNodesRefuseIt() {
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
}
