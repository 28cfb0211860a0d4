package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.ChangeIndexes;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.core.TestLog;
import io.varve.statemachine.store.column.ExpiryMark;
import io.varve.statemachine.store.column.RemovalsColumn;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExpiryMarksTest {
  private static final FilterItem BY_TAG = TestLog.tags("email:ada");
  private static final FilterItem BY_FIELD = IndexCommands.field("email", "ada").build();

  @TempDir Path store;

  private static long appendAndExpire(TestLog log, NewEvent event) {
    log.appended(TestLog.append(event));
    return expire(log, log.reader().head());
  }

  private static long expire(TestLog log, long position) {
    log.apply(Planner.expire(log.reader().stretches(List.of(position), Long.MAX_VALUE)));
    return position;
  }

  private static NewEvent presence(String... tags) {
    return TestLog.event("presence/lobby", "Seen", tags);
  }

  private static NewEvent withData(String data) {
    return presence().toBuilder().setData(ByteString.copyFromUtf8(data)).build();
  }

  private static void createIndex(TestLog log) {
    ChangeIndexes.Builder change = ChangeIndexes.newBuilder();
    change.getCreateBuilder().setName("email").addFieldsBuilder().setData("/email");
    log.apply(IndexCommands.command(change, 100));
  }

  private static long gap(TestLog log, FilterItem item) {
    return log.reader().newestExpired(TestLog.filter(item));
  }

  @Test
  void tagHasAGapOnlyForTagsOfItsName() {
    try (TestLog log = TestLog.founded(store)) {
      long named = appendAndExpire(log, presence("email:bob:work"));
      long unnamed = appendAndExpire(log, presence("email"));
      appendAndExpire(log, presence("room:1"));
      appendAndExpire(log, presence());

      assertThat(gap(log, BY_TAG)).isEqualTo(named);
      assertThat(gap(log, TestLog.tags("urgent"))).isEqualTo(unnamed);
      assertThat(gap(log, TestLog.tags("room:1", "user:1"))).isZero();
      assertThat(gap(log, FilterItem.newBuilder().setStreamType("Notes").build())).isZero();
      assertThat(gap(log, FilterItem.newBuilder().setStreamId("7").build())).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"email\":\"bob\"}", "{\"email\":true}", "not JSON"})
  void indexHasAGapOnlyForIndexedAndUnindexableEvents(String data) {
    try (TestLog log = TestLog.founded(store)) {
      createIndex(log);
      appendAndExpire(log, presence());
      assertThat(gap(log, BY_FIELD)).isZero();

      long listed = appendAndExpire(log, withData(data));
      appendAndExpire(log, presence());
      assertThat(gap(log, BY_FIELD)).isEqualTo(listed);
    }
  }

  @Test
  void recreatedIndexCountsAllEarlierExpiries() {
    try (TestLog log = TestLog.founded(store)) {
      createIndex(log);
      long earlier = appendAndExpire(log, presence());
      log.apply(IndexCommands.command(ChangeIndexes.newBuilder().setDrop("email"), 100));
      createIndex(log);
      appendAndExpire(log, presence());

      assertThat(gap(log, BY_FIELD)).isEqualTo(earlier);
    }
  }

  @Test
  void expiryBeforeActivationRemainsAGapAboveOlderMarkedEvents() {
    try (TestLog log = TestLog.foundedAt(store, 7)) {
      createIndex(log);
      log.appended(TestLog.append(withData("not JSON").toBuilder().addTags("email:bob").build()));
      long floor = appendAndExpire(log, presence());
      log.apply(Planner.activation(8));
      assertThat(List.of(gap(log, BY_TAG), gap(log, BY_FIELD))).containsOnly(floor);

      expire(log, 1);
      appendAndExpire(log, presence());
      assertThat(List.of(gap(log, BY_TAG), gap(log, BY_FIELD))).containsOnly(floor);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {7, 8})
  void tagOfSystemEventCountsOnlyForFiltersThatNameItsSourceOrType(int level) {
    try (TestLog log = TestLog.foundedAt(store, level)) {
      long intent = appendAndExpire(log, TestLog.event("_varve/intents/c", "SignUp", "email:ada"));
      log.apply(Planner.activation(8));
      appendAndExpire(log, presence());

      assertThat(gap(log, BY_TAG)).isZero();
      assertThat(gap(log, BY_TAG.toBuilder().setSource("presence/lobby").build())).isZero();
      assertThat(gap(log, BY_TAG.toBuilder().addTypes("SignUp").build())).isEqualTo(intent);
      assertThat(gap(log, BY_TAG.toBuilder().setSource("_varve/intents/c").build()))
          .isEqualTo(intent);
    }
  }

  @Test
  void storedKeysMatchTheFormat() {
    // The CRC-32C of "123456789" is 0xE3069283.
    assertThat(ExpiryMark.Owner.SYSTEM.labels("Notes", "7", List.of("123456789:ada")))
        .map(ExpiryMark::key)
        .containsExactly("\2_", "\3_", "\5_" + 0x9283);
    assertThat(RemovalsColumn.markKey(ExpiryMark.Owner.APPLICATION.floor())).containsExactly(9);
  }
}
