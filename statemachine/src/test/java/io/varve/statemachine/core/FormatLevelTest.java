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

/** Behavior before and after a format level's activation, including that of older releases. */
class FormatLevelTest {

  private static final StoreOptions OLDER =
      StoreOptions.builder().formatLevel(Capability.FIRST_LEVEL).build();
  private static final Command ACTIVATION =
      Command.newBuilder().setFormat(2).setActivation(Activation.getDefaultInstance()).build();

  /** Long before {@link TestLog#RECORDED}. */
  private static final long SUPPLIED_TIME = 1_500_000_000_000_000L;

  @TempDir private Path directory;

  @Test
  void olderReleaseCannotOpenStoreAfterActivation() {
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
  void olderReleaseFailsAtActivationAndNewerReleaseResumes() {
    try (TestLog log = TestLog.open(directory, OLDER)) {
      log.found(1_000, 1_000);
      assertThrows(UnknownCommandException.class, () -> log.apply(ACTIVATION));
    }
    // A newer release resumes at that entry.
    try (TestLog log = TestLog.open(directory)) {
      assertEquals(1, log.reader().formatLevel());
      log.apply(ACTIVATION);
      assertEquals(2, log.reader().formatLevel());
    }
  }

  @Test
  void newerCommandFormatFailsBeforeActivation() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      assertThrows(
          UnknownCommandException.class,
          () -> applyAppend(log, 2, SUPPLIED_TIME, append(event("a", "A"))));
    }
  }

  @Test
  void logStartsAtFormatLevelOfBootstrapCommand() {
    try (TestLog log = TestLog.open(directory)) {
      Founding founding =
          Founding.newBuilder().setLogIdentity(TestLog.IDENTITY).setLog("default").build();
      log.apply(Command.newBuilder().setFormat(2).setFounding(founding).build());
      assertEquals(2, log.reader().formatLevel());
    }
  }

  @Test
  void suppliedRecordedTimeIsIgnoredAtLevel1() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      Appended appended = (Appended) applyAppend(log, 1, SUPPLIED_TIME, append(event("a", "A")));
      assertEquals(TestLog.RECORDED, appended.recordedMicros());
    }
  }

  @Test
  void suppliedRecordedTimeIsKeptUnlessOutOfOrderOrInTheFuture() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      log.apply(ACTIVATION);
      assertEquals(
          SUPPLIED_TIME, recorded(applyAppend(log, 2, SUPPLIED_TIME, append(event("a", "A")))));
      assertEquals(
          SUPPLIED_TIME, recorded(applyAppend(log, 2, SUPPLIED_TIME, append(event("a", "A")))));
      assertEquals(
          SUPPLIED_TIME + 5,
          recorded(applyAppend(log, 2, SUPPLIED_TIME + 5, append(event("a", "A")))));
      assertEquals(SUPPLIED_TIME + 5, log.reader().event(3).orThrow().recordedMicros());
      assertEquals(2, log.reader().positionAt(SUPPLIED_TIME + 4));

      Refused early = (Refused) applyAppend(log, 2, SUPPLIED_TIME + 4, append(event("a", "A")));
      assertEquals(Refusal.INVALID_ARGUMENT, early.refusal());
      assertEquals("append.recorded", early.field());
      assertTrue(early.message().contains("before the log's last recorded time"), early.message());
      Refused late = (Refused) applyAppend(log, 2, TestLog.RECORDED + 1, append(event("a", "A")));
      assertTrue(late.message().contains("in the future"), late.message());
      late = (Refused) applyAppend(log, 2, 32_472_144_000_000_000L, append(event("a", "A")));
      assertTrue(late.message().contains("is 2999-01-01T00:00:00Z, in the future"), late.message());
      assertEquals(3, log.reader().head());

      assertEquals(TestLog.RECORDED, log.appended(append(event("a", "A"))).recordedMicros());
    }
  }

  @Test
  void invalidRecordedTimeIsRejected() {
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
        Refused refused = (Refused) applyAppend(log, 2, append);
        assertEquals("append.recorded", refused.field());
      }
      assertEquals(0, log.reader().head());
    }
  }

  @Test
  void retryIsDeduplicatedBeforeItsRecordedTimeIsChecked() {
    try (TestLog log = TestLog.foundedAt(directory, Capability.FIRST_LEVEL)) {
      log.apply(ACTIVATION);
      Append named = TestLog.withId(new UUID(1, 2), 0, append(event("a", "A")));
      Append numbered =
          append(event("b", "B")).toBuilder()
              .setOrigin(Origin.newBuilder().setClientId("c").setBufferId("b").setFirstSequence(1))
              .build();
      applyAppend(log, 2, SUPPLIED_TIME, named);
      applyAppend(log, 2, SUPPLIED_TIME + 1, numbered);
      log.append(append(event("a", "A")));

      Appended again = (Appended) applyAppend(log, 2, SUPPLIED_TIME, named);
      assertTrue(again.replayed());
      assertEquals(SUPPLIED_TIME, again.recordedMicros());
      again = (Appended) applyAppend(log, 2, SUPPLIED_TIME + 1, numbered);
      assertTrue(again.replayed());
      assertEquals(SUPPLIED_TIME + 1, again.recordedMicros());

      Append next =
          numbered.toBuilder()
              .setOrigin(numbered.getOrigin().toBuilder().setFirstSequence(2))
              .build();
      assertEquals(
          "append.recorded", ((Refused) applyAppend(log, 2, SUPPLIED_TIME + 2, next)).field());
      assertFalse(((Appended) log.appendOne(next)).replayed());
    }
  }

  private static long recorded(AppendOutcome outcome) {
    return ((Appended) outcome).recordedMicros();
  }

  private static AppendOutcome applyAppend(
      TestLog log, int format, long recordedMicros, Append append) {
    Timestamp recorded =
        Timestamp.newBuilder()
            .setSeconds(recordedMicros / 1_000_000)
            .setNanos((int) (recordedMicros % 1_000_000) * 1_000)
            .build();
    return applyAppend(log, format, append.toBuilder().setRecorded(recorded).build());
  }

  private static AppendOutcome applyAppend(TestLog log, int format, Append append) {
    AppendBatch batch =
        AppendBatch.newBuilder()
            .setRecordedMicros(TestLog.RECORDED)
            .setSaltSeed(ByteString.copyFromUtf8("salt seed of 16b"))
            .addAppends(append)
            .build();
    return log.apply(Command.newBuilder().setFormat(format).setAppendBatch(batch).build()).get(0);
  }
}
