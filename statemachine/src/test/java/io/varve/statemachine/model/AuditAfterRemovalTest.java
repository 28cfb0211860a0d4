package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Stretch;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ErasedFields;
import io.varve.sources.SystemSource;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.RemovalTotals;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.core.TestLog;
import io.varve.statemachine.fields.Redaction;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Audits of a log with erased or expired events: chain hashes and tamper detection. */
class AuditAfterRemovalTest {
  private static final int EVENTS = 5_000;

  @TempDir Path directory;

  private TestLog filled() {
    TestLog log = TestLog.founded(directory, 3_000, 100_000);
    for (int n = 1; n <= EVENTS; n += 50) {
      log.append(
          IntStream.range(n, n + 50)
              .mapToObj(AuditAfterRemovalTest::append)
              .toArray(Append[]::new));
    }
    return log;
  }

  private static Append append(int number) {
    return TestLog.withId(
        new UUID(1, number),
        number - 1,
        TestLog.append(TestLog.event("s" + number % 3, "T", "own:" + number)));
  }

  private static void expire(TestLog log, LongStream positions) {
    log.apply(Planner.expire(log.reader().stretches(positions.boxed().toList(), Long.MAX_VALUE)));
  }

  private void erase(List<Long> positions) {
    try (TestLog log = filled()) {
      log.apply(Planner.erase(log.reader(), positions, 0));
    }
    assertThat(StoreAudit.run(directory).problems()).isEmpty();
  }

  @Test
  @Tag("integration")
  void erasurePreservesChainHash() {
    String noted;
    try (TestLog log = filled()) {
      noted = HexFormat.of().formatHex(log.reader().chainHash(4_000).orElseThrow().toByteArray());
      log.apply(Planner.erase(log.reader(), LongStream.rangeClosed(1, 3_900).boxed().toList(), 0));
    }
    StoreAudit.Report report = StoreAudit.run(directory, 4_000);
    assertThat(report.problems()).isEmpty();
    assertThat(report.chainHash()).isEqualTo(noted);
    assertThat(report.gone().erased()).isEqualTo(3_900);
    assertThat(report.gone().unbrokenFrom()).isOne();
  }

  @Test
  void auditDetectsStubWithoutNoticeDespiteValidChain() throws Exception {
    erase(List.of(10L));
    try (RawStore raw = RawStore.open(directory, false)) {
      RawStore.Row row = raw.rows("events").get(19);
      StoredEvent event = StoredEvent.of(row.value());
      ByteString digest =
          ByteString.copyFrom(
              MessageDigest.getInstance("SHA-256").digest(event.erasable().toByteArray()));
      raw.put("events", row.key(), new Stub(EVENTS + 1, 0, 0, digest).recordFor(event));
    }
    assertThat(StoreAudit.run(directory).problems())
        .contains("events 20: erased, and no notice names it")
        .noneMatch(problem -> problem.contains("chain"));
  }

  @Test
  void auditDetectsChangedEventWithoutNoticeOrUnlikeItsNotice() throws Exception {
    try (TestLog log = filled()) {
      ErasedFields tag = ErasedFields.newBuilder().addTagNames("own").build();
      log.apply(Planner.eraseFields(log.reader(), List.of(10L), tag, 0));
    }
    assertThat(StoreAudit.run(directory).problems()).isEmpty();

    try (RawStore raw = RawStore.open(directory, false)) {
      for (int position : List.of(10, 20)) {
        RawStore.Row row = raw.rows("events").get(position - 1);
        StoredEvent event = StoredEvent.of(row.value());
        ByteString proof =
            event.hasStub() ? Stub.of(event).proof() : ModelChain.sha256(event.erasable());
        Redaction.Parts forged =
            new Redaction.Parts(event.tags(), ByteString.copyFromUtf8("999"), event.metadata());
        raw.put(
            "events",
            row.key(),
            event.redacted(forged, event.salt(), new Stub(EVENTS + 1, 0, 0, proof)));
      }
    }

    assertThat(StoreAudit.run(directory).problems())
        .contains(
            "events 10: differs from the digest in its notice",
            "events 20: changed, and no notice names it")
        .noneMatch(problem -> problem.contains("chain"));
  }

  @Test
  void auditDetectsForgedEventBetweenErasedEvents() {
    erase(List.of(10L, 12L));
    forge(10);
    assertThat(StoreAudit.run(directory).problems())
        .anyMatch(problem -> problem.contains("chain hash kept at 1024"));
  }

  @Test
  void auditDetectsForgedEventBetweenExpiredRanges() {
    try (TestLog log = filled()) {
      expire(log, LongStream.rangeClosed(1, 3_000).filter(position -> position != 11));
    }
    forge(0);
    assertThat(StoreAudit.run(directory).problems())
        .contains("events 12: the chain hash recorded before it does not match the events");
  }

  private void forge(int rowNumber) {
    try (RawStore raw = RawStore.open(directory, false)) {
      RawStore.Row row = raw.rows("events").get(rowNumber);
      row.value()[row.value().length - 3] ^= 1;
      raw.put("events", row.key(), row.value());
    }
  }

  @Test
  @Tag("integration")
  void expiredRangesMergeSoRowCountTracksRetainedEvents() {
    try (TestLog log = filled()) {
      AppendOutcome.Appended original = log.reader().append(new UUID(1, 2_500)).orElseThrow();
      ByteString kept = log.reader().chainHash(4_990).orElseThrow();
      expire(log, LongStream.rangeClosed(1, 4_000).filter(position -> position % 7 == 0));
      expire(log, LongStream.rangeClosed(2_000, 4_980));
      expire(log, LongStream.rangeClosed(1, 2_000));

      assertThat(log.reader().chainHash(4_990)).contains(kept);
      assertThat(log.appended(append(2_500)))
          .isEqualTo(
              new AppendOutcome.Appended(
                  2_500,
                  2_500,
                  original.versions(),
                  original.recordedMicros(),
                  true,
                  List.of(),
                  true));
    }
    assertThat(StoreAudit.run(directory).problems()).isEmpty();
    Map<String, Map<String, String>> rows = StoreDump.of(directory);
    assertThat(rows.get("events")).hasSize(20);
    assertThat(rows.get("names")).as("20 tags and the type").hasSize(21);
    assertThat(rows.get("labels")).as("the type's list in two blocks").hasSize(22);
    assertThat(rows.get("by_source")).as("a gap and two blocks for each source").hasSize(9);
    assertThat(rows.get("meta").keySet())
        .filteredOn(key -> key.matches("0[38].*"))
        .as("one hole, and no hash within it")
        .hasSize(1);
  }

  @Test
  void expiryWithWrongRulesVersionOrInvalidRangeRemovesNothing() {
    try (TestLog log = filled()) {
      Stretch first = log.reader().stretches(List.of(1L), Long.MAX_VALUE).get(0);
      Command.Builder command = Planner.expire(List.of(first)).toBuilder();
      command.getExpireBuilder().setRulesVersion(1);
      log.apply(command.build());
      for (Stretch.Builder wrong :
          List.of(
              first.toBuilder().setFirst(0),
              first.toBuilder().setLast(EVENTS),
              first.toBuilder().clearHashAfter())) {
        log.apply(Planner.expire(List.of(wrong.build())));
      }
      assertThat(log.reader().gone()).isEqualTo(RemovalTotals.NOTHING);

      log.appended(TestLog.append(TestLog.event(SystemSource.RULES.source(), "RuleSet")));
      log.apply(command.build());
      assertThat(log.reader().gone().expired()).isOne();
    }
  }
}
