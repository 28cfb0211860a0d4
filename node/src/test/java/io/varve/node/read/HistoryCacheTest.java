package io.varve.node.read;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.metrics.Metrics;
import io.varve.node.records.CommandFactory;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ReadBatchRequest;
import io.varve.proto.v1.ReadConsistency;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import io.varve.proto.v1.RecordedEvent;
import io.varve.proto.v1.SmallAnswer;
import io.varve.statemachine.EventCursor;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The history cache saves reads of the store, and never changes a result. */
class HistoryCacheTest extends WithHistoryCache {
  private static final HistoryCache.Key KEY =
      new HistoryCache.Key(0, ByteString.EMPTY, ByteString.EMPTY, true);

  @ParameterizedTest
  @ValueSource(strings = {"", "tenant"})
  void unchangedSourceIsServedWithoutAWorker(String log) throws Exception {
    apply(CommandFactory.create(List.of("tenant"), Instant.EPOCH));
    append(log, "a", "t", 1);
    ReadRequest.Builder request = source("a").setLog(log).setTellMissing(true);
    assertThat(isServedFromMemory(request)).isFalse();
    append(log, "b", "t", 1);

    assertThat(isServedFromMemory(request)).isTrue();

    for (Runnable change :
        List.<Runnable>of(
            () -> append(log, "a", "t", 1), () -> expire(log, 1), () -> erase(log, 2))) {
      change.run();
      assertThat(isServedFromMemory(request)).isFalse();
      assertThat(isServedFromMemory(request)).isTrue();
    }
    assertThat(
            isServedFromMemory(
                request.clone().setLogIdentity(ByteString.copyFromUtf8("another identity"))))
        .isFalse();
    assertThat(
            isServedFromMemory(request.setConsistency(ReadConsistency.newBuilder().setAtLeast(99))))
        .isFalse();
  }

  @Test
  void repeatedLoadReadsOnlyNewEventsFromTheStore() throws Exception {
    append("", "a", "t", 10);
    ReadRequest.Builder tagged = ReadRequest.newBuilder();
    tagged.getFilterBuilder().addAnyOfBuilder().addTags("t");
    for (ReadRequest.Builder request : List.of(source("a"), tagged)) {
      int events = (int) raft.reader().version("a");
      assertThat(eventsFromStore(request)).isEqualTo(events);
      assertThat(eventsFromStore(request)).isZero();
      append("", "a", "t", 2);
      assertThat(eventsFromStore(request)).isEqualTo(2);
      assertThat(read(cached, request)).hasSize(events + 2);
    }
    assertThat(eventsFromStore(source("a").setFromVersion(5).setLimit(3))).isZero();
  }

  @Test
  void expiryOfAnotherSourceKeepsAHistory() throws Exception {
    append("", "sensor", "t", 1);
    append("", "a", "t", 10);
    read(cached, source("a"));

    expire("", 1);

    assertThat(eventsFromStore(source("a"))).isZero();
  }

  @Test
  void erasureOutdatesOnlyHistoriesWithItsEvents() throws Exception {
    append("", "a", "t", 3);
    append("", "b", "u", 3);
    apply(CommandFactory.create(List.of("tenant"), Instant.EPOCH));
    append("tenant", "a", "t", 3);
    ReadRequest.Builder tagged = ReadRequest.newBuilder();
    tagged.getFilterBuilder().addAnyOfBuilder().addTags("t");
    read(cached, source("a"));
    read(cached, tagged);

    erase("", 4);
    erase("tenant", 1);
    erase("", 5);

    assertThat(eventsFromStore(source("a"))).isZero();
    assertThat(eventsFromStore(tagged)).isZero();

    erase("", 2);
    erase("", 6);

    assertThat(read(cached, source("a")).get(1).getType()).isEqualTo("_varve/Erased");
    assertThat(read(cached, tagged)).map(RecordedEvent::getPosition).containsExactly(1L, 3L);
  }

  @Test
  void erasureThatTheStoreDoesNotRememberOutdatesHistories() throws Exception {
    append("", "a", "t", 3);
    read(cached, source("a"));
    // As after the installation of a snapshot.
    store.onResult = result -> result instanceof long[] ? new long[0] : result;

    erase("", 2);

    assertThat(read(cached, source("a")).get(1).getType()).isEqualTo("_varve/Erased");
  }

  @Test
  void eventErasedRightAfterTheCursorOpensIsNotServedAgain() throws Exception {
    append("", "a", "t", 1);
    read(cached, source("a"));
    append("", "a", "t", 1);
    store.onResult =
        result -> {
          if (result instanceof EventCursor) {
            erase("", 2);
          }
          return result;
        };

    read(cached, source("a"));

    assertThat(read(cached, source("a")).get(1).getType()).isEqualTo("_varve/Erased");
  }

  @Test
  void sourceWhoseOldestEventsExpiredIsCachedUntilMoreExpire() throws Exception {
    append("", "a", "t", 10);
    expire("", 1);
    expire("", 2);
    ReadRequest.Builder whole = source("a").setTellMissing(true);
    read(cached, whole);

    assertThat(eventsFromStore(whole)).isZero();
    assertThat(eventsFromStore(source("a").setFromVersion(3))).isZero();
    assertThat(read(cached, whole)).hasSize(9).isEqualTo(read(uncached, whole));
    for (int from : List.of(1, 2)) {
      PacedSink<ReadResponse> sink = PacedSink.eager();
      cached.read(source("a").setFromVersion(from).build(), sink, deadline());
      assertThat(sink.end().getMessage()).contains("have expired");
    }

    expire("", 3);

    assertThat(read(cached, whole)).hasSize(8).isEqualTo(read(uncached, whole));
  }

  @Test
  void fillRateIsLimitedAndNotSpentOnHistoriesThatAreTooLong() {
    AtomicLong nanos = new AtomicLong();
    HistoryCache cache = new HistoryCache(1 << 30, DiskHistories.none(), nanos::get);
    History history = History.empty(new History.Epoch(0, 0));
    LongSupplier admittedMib =
        () -> IntStream.range(0, 100).filter(i -> cache.tryFill(1 << 20)).count();

    assertThat(cache.canGrow(KEY, history, 17 << 20)).isFalse();
    assertThat(admittedMib.getAsLong()).isEqualTo(32);
    nanos.addAndGet(Duration.ofMillis(250).toNanos());
    assertThat(admittedMib.getAsLong()).isEqualTo(8);
    nanos.addAndGet(Duration.ofHours(1).toNanos());
    assertThat(admittedMib.getAsLong()).isEqualTo(32);
  }

  @Test
  void historyWithoutNewEventsAdvancesAboveTheFillRate() {
    HistoryCache cache = new HistoryCache(1 << 30, DiskHistories.none(), () -> 0);
    History history = History.empty(new History.Epoch(0, 0));
    cache.tryFill(16 << 20);
    cache.tryFill(16 << 20);

    assertThat(cache.canGrow(KEY, history, 1)).isFalse();
    assertThat(cache.canGrow(KEY, history, 0)).isTrue();
  }

  @ParameterizedTest(name = "misses of {0} bytes beside a load of {1}")
  @CsvSource({"10000, 1000000", "1000000, 10000"})
  void missesAtTenTimesTheFillRateDoNotStarveAnotherReader(int missBytes, int loadBytes) {
    AtomicLong nanos = new AtomicLong();
    HistoryCache cache = new HistoryCache(1 << 30, DiskHistories.none(), nanos::get);
    SplittableRandom random = new SplittableRandom(1);
    int missesPerSecond = (320 << 20) / missBytes;
    int admitted = 0;
    for (int load = 0; load < 500; load++) {
      for (int miss = 0; miss < missesPerSecond / 4; miss++) {
        cache.tryFill(missBytes);
        nanos.addAndGet((long) (random.nextExponential() * 1e9 / missesPerSecond));
      }
      admitted += cache.tryFill(loadBytes) ? 1 : 0;
    }

    assertThat(admitted).as("about a tenth of 500").isBetween(25, 75);
  }

  @Test
  void eventsThatSpanChunksAreServedWhole() throws Exception {
    cached.close();
    cached = open(store.logs, 64 << 20);
    Random random = new Random(1);
    for (int i = 0; i < 40; i++) {
      byte[] data = new byte[random.nextInt(i % 4 == 0 ? 20_000 : 2_000)];
      random.nextBytes(data);
      NewEvent.Builder event = event("a", "t").toBuilder().setData(ByteString.copyFrom(data));
      apply(CommandFactory.append("", Append.newBuilder().addEvents(event), Instant.EPOCH));

      assertThat(eventsFromStore(source("a"))).isOne();
      assertThat(read(cached, source("a"))).isEqualTo(read(uncached, source("a")));
    }
  }

  @Test
  void filteredReadWithAGapMarkerIsNotSplitBetweenTwoCalls() {
    append("", "a", "t", 2 * PAGE_EVENTS);
    expire("", 1);
    ReadRequest.Builder tagged = ReadRequest.newBuilder().setTellMissing(true);
    tagged.getFilterBuilder().addAnyOfBuilder().addTags("t");
    ReadBatchRequest.Builder batch = ReadBatchRequest.newBuilder();
    for (ReadRequest.Builder request : List.of(tagged, source("a").setTellMissing(true))) {
      batch.addReadsBuilder().setEvents(request).setFirstPage(true);
    }

    assertThat(cached.batch(batch.build(), (log, id) -> true, deadline()).join().getAnswersList())
        .map(SmallAnswer::hasEvents)
        .containsExactly(false, true);
  }

  @Test
  void droppedLogIsNotServedFromTheCache() throws Exception {
    apply(CommandFactory.create(List.of("tenant"), Instant.EPOCH));
    append("tenant", "a", "t", 1);
    assertThat(read(cached, source("a").setLog("tenant"))).hasSize(1);

    apply(CommandFactory.drop("tenant", event("dropped", "t"), Instant.EPOCH));

    PacedSink<ReadResponse> sink = PacedSink.eager();
    cached.read(source("a").setLog("tenant").build(), sink, deadline());
    assertThat(sink.end().getCode()).isEqualTo(ErrorCode.ERROR_CODE_LOG_NOT_FOUND);
    assertThat(isServedFromMemory(source("a").setLog("tenant"))).isFalse();
  }

  @Test
  void readUnderWayStopsServingTheCacheAfterAnErasure() throws Exception {
    append("", "a", "t", 2 * PAGE_EVENTS);
    read(cached, source("a"));
    PacedSink<ReadResponse> sink = PacedSink.paced();
    cached.read(source("a").build(), sink, deadline());
    sink.take(1);
    assertThat(sink.next().getEventsCount()).isEqualTo(PAGE_EVENTS);

    erase("", PAGE_EVENTS + 1);
    sink.take(1);

    assertThat(sink.next().getEvents(0).getType()).isEqualTo("_varve/Erased");
  }

  @Test
  void longSourceDoesNotEvictOthersAndTheCacheStaysWithinItsSize() throws Exception {
    Metrics metrics = new Metrics();
    cached.measure(metrics);
    append("", "a", "t", 10);
    append("", "long", "t", 4_000);
    read(cached, source("a"));

    for (int i = 0; i < 3; i++) {
      assertThat(read(cached, source("long"))).hasSize(4_000);
    }
    assertThat(eventsFromStore(source("a"))).isZero();
    assertThat(metrics.text())
        .contains("varve_history_cache_reads_total{result=\"hit\"} 3\n")
        .contains("varve_history_cache_reads_total{result=\"miss\"} 2\n");

    for (int i = 0; i < 100; i++) {
      append("", "s" + i, "t", 60);
      read(cached, source("s" + i));
    }
    String bytes = metrics.text().replaceFirst("(?s).*\nvarve_history_cache_bytes (\\d+).*", "$1");
    assertThat(Integer.parseInt(bytes)).isBetween(CACHE_BYTES / 2, CACHE_BYTES);
  }
}
