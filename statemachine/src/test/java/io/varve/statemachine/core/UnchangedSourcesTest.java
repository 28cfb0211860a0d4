package io.varve.statemachine.core;

import static io.varve.statemachine.core.TestLog.append;
import static io.varve.statemachine.core.TestLog.event;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.CreateLogs;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreStatistics;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnchangedSourcesTest {
  private TestLog store;

  @BeforeEach
  void open(@TempDir Path directory) {
    store = TestLog.founded(directory);
    TestMoves.apply(
        store.core(),
        Command.newBuilder()
            .setCreateLogs(
                CreateLogs.newBuilder().setIdentitySeed(TestMoves.SEED).addNames("log")));
    appendTo("a");
  }

  @AfterEach
  void close() {
    store.close();
  }

  @Test
  void headOfABusyLogIsKnownWithoutReadingTheStore() {
    LogReader log = reader();
    long mark = log.changeMark();
    assertThat(log.headIfUnchanged("a", mark)).as("before the first read").isEmpty();
    assertThat(log.head()).isOne();
    appendTo("b");
    store.append(append(event("a", "InAnotherLog")));
    store.core().flush();
    long blocks = blocksRead();

    assertThat(log.headIfUnchanged("a", mark)).hasValue(2);
    assertThat(log.headIfUnchanged("b", mark)).isEmpty();
    assertThat(log.head()).isEqualTo(2);
    assertThat(blocksRead()).isEqualTo(blocks);
  }

  @Test
  void markOfAnEarlierStoreOrFromBeforeAMoveProvesNothing() {
    long beforeRestart = reader().changeMark();
    store.reopen();
    LogReader log = reader();
    long beforeMove = log.changeMark();
    assertThat(log.head()).isOne();
    assertThat(log.headIfUnchanged("a", beforeRestart)).isEmpty();
    assertThat(log.headIfUnchanged("a", beforeMove)).hasValue(1);

    TestMoves.copy(store.core());

    assertThat(log.head()).isOne();
    assertThat(log.headIfUnchanged("a", beforeMove)).isEmpty();
  }

  private LogReader reader() {
    return store.core().logs().readable("log").orElseThrow();
  }

  private void appendTo(String source) {
    AppendBatch.Builder batch = AppendBatch.newBuilder().setSaltSeed(TestMoves.SEED).addLogs("log");
    TestMoves.apply(
        store.core(),
        Command.newBuilder().setAppendBatch(batch.addAppends(append(event(source, "T")))));
  }

  private long blocksRead() {
    StoreStatistics statistics = store.reader().statistics();
    return statistics.blockCacheHits() + statistics.blockCacheMisses();
  }
}
