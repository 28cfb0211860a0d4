package io.varve.statemachine.core;

import static io.varve.statemachine.core.TestLog.append;
import static io.varve.statemachine.core.TestLog.event;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Activation;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Origin;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.StoreOptions;
import io.varve.statemachine.UnknownCommandException;
import java.nio.file.Path;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a log takes before and after a format level is active, and what older programs say to it.
 */
class FormatLevelTest {

  private static final StoreOptions OLDER =
      StoreOptions.defaults().withFormatLevel(Capability.FIRST_LEVEL);
  private static final Command ACTIVATION =
      Command.newBuilder().setFormat(2).setActivation(Activation.getDefaultInstance()).build();

  /** Long before {@link TestLog#RECORDED}. */
  private static final long BROUGHT = 1_500_000_000_000_000L;

  @TempDir private Path directory;

  @Test
  void anOlderProgramStopsAtAnActivatedLog() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      assertEquals(1, log.reader().formatLevel());
      log.apply(ACTIVATION);
      log.apply(ACTIVATION);
      assertEquals(2, log.reader().formatLevel());
      log.reopen();
      assertEquals(2, log.reader().formatLevel());
    }
    StoreException refused =
        assertThrows(StoreException.class, () -> StoreCore.open(directory, OLDER));
    assertEquals("the store has format 2; this version of Varve reads 1", refused.getMessage());
  }

  @Test
  void anOlderProgramStopsAtTheActivation() {
    try (TestLog log = TestLog.open(directory, OLDER)) {
      log.found(1_000, 1_000);
      assertThrows(UnknownCommandException.class, () -> log.apply(ACTIVATION));
    }
    // So it goes on from there once a newer program runs.
    try (TestLog log = TestLog.open(directory)) {
      assertEquals(1, log.reader().formatLevel());
      log.apply(ACTIVATION);
      assertEquals(2, log.reader().formatLevel());
    }
  }

  @Test
  void nothingNewerIsAppliedBeforeItsActivation() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      assertThrows(
          UnknownCommandException.class, () -> land(log, 2, BROUGHT, append(event("a", "A"))));
    }
  }

  @Test
  void aLogBeginsAtTheLevelOfItsFounding() {
    try (TestLog log = TestLog.open(directory)) {
      Founding founding =
          Founding.newBuilder().setLogIdentity(TestLog.IDENTITY).setLog("default").build();
      log.apply(Command.newBuilder().setFormat(2).setFounding(founding).build());
      assertEquals(2, log.reader().formatLevel());
    }
  }

  @Test
  void anOlderLogReadsOverABroughtTime() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      Appended landed = (Appended) land(log, 1, BROUGHT, append(event("a", "A")));
      assertEquals(TestLog.RECORDED, landed.recordedMicros());
    }
  }

  @Test
  void eventsKeepTheTimesThatTheyBringAlong() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      log.apply(ACTIVATION);
      assertEquals(BROUGHT, recorded(land(log, 2, BROUGHT, append(event("a", "A")))));
      assertEquals(BROUGHT, recorded(land(log, 2, BROUGHT, append(event("a", "A")))));
      assertEquals(BROUGHT + 5, recorded(land(log, 2, BROUGHT + 5, append(event("a", "A")))));
      assertEquals(BROUGHT + 5, log.reader().event(3).orThrow().recordedMicros());
      assertEquals(2, log.reader().positionAt(BROUGHT + 4));

      Refused early = (Refused) land(log, 2, BROUGHT + 4, append(event("a", "A")));
      assertEquals(Refusal.INVALID_ARGUMENT, early.refusal());
      assertEquals("append.recorded", early.field());
      assertTrue(early.message().contains("before the log's last recorded time"), early.message());
      Refused late = (Refused) land(log, 2, TestLog.RECORDED + 1, append(event("a", "A")));
      assertTrue(late.message().contains("in the future"), late.message());
      late = (Refused) land(log, 2, 32_472_144_000_000_000L, append(event("a", "A")));
      assertTrue(late.message().contains("is 2999-01-01T00:00:00Z, in the future"), late.message());
      assertEquals(3, log.reader().head());

      assertEquals(TestLog.RECORDED, log.appended(append(event("a", "A"))).recordedMicros());
    }
  }

  @Test
  void aTimeThatIsNoneIsRefused() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      log.apply(ACTIVATION);
      for (Timestamp time :
          new Timestamp[] {
            Timestamp.newBuilder().setSeconds(Long.MAX_VALUE).build(),
            Timestamp.newBuilder().setSeconds(Long.MIN_VALUE).setNanos(-1).build(),
            Timestamp.newBuilder().setSeconds(Long.MAX_VALUE / 1_000_000 + 1).build(),
            Timestamp.newBuilder().setSeconds(-1).build()
          }) {
        Append append = append(event("a", "A")).toBuilder().setRecorded(time).build();
        Refused refused = (Refused) land(log, 2, append);
        assertEquals("append.recorded", refused.field());
      }
      assertEquals(0, log.reader().head());
    }
  }

  @Test
  void whatHasLandedIsAnsweredAgainWhateverTheTimeIsByNow() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      log.apply(ACTIVATION);
      Append named = TestLog.withId(new UUID(1, 2), 0, append(event("a", "A")));
      Append numbered =
          append(event("b", "B")).toBuilder()
              .setOrigin(Origin.newBuilder().setClientId("c").setBufferId("b").setFirstSequence(1))
              .build();
      land(log, 2, BROUGHT, named);
      land(log, 2, BROUGHT + 1, numbered);
      log.append(append(event("a", "A")));

      Appended again = (Appended) land(log, 2, BROUGHT, named);
      assertTrue(again.replayed());
      assertEquals(BROUGHT, again.recordedMicros());
      again = (Appended) land(log, 2, BROUGHT + 1, numbered);
      assertTrue(again.replayed());
      assertEquals(BROUGHT + 1, again.recordedMicros());

      Append next =
          numbered.toBuilder()
              .setOrigin(numbered.getOrigin().toBuilder().setFirstSequence(2))
              .build();
      assertEquals("append.recorded", ((Refused) land(log, 2, BROUGHT + 2, next)).field());
      assertFalse(((Appended) log.appendOne(next)).replayed());
    }
  }

  private static long recorded(AppendOutcome outcome) {
    return ((Appended) outcome).recordedMicros();
  }

  private static AppendOutcome land(TestLog log, int format, long recordedMicros, Append append) {
    Timestamp recorded =
        Timestamp.newBuilder()
            .setSeconds(recordedMicros / 1_000_000)
            .setNanos((int) (recordedMicros % 1_000_000) * 1_000)
            .build();
    return land(log, format, append.toBuilder().setRecorded(recorded).build());
  }

  private static AppendOutcome land(TestLog log, int format, Append append) {
    AppendBatch batch =
        AppendBatch.newBuilder()
            .setRecordedMicros(TestLog.RECORDED)
            .setSaltSeed(ByteString.copyFromUtf8("salt seed of 16b"))
            .addAppends(append)
            .build();
    return log.apply(Command.newBuilder().setFormat(format).setAppendBatch(batch).build()).get(0);
  }
}
