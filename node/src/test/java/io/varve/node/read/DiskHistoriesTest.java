package io.varve.node.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.metrics.Metrics;
import io.varve.node.records.CommandFactory;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ReadRequest;
import io.varve.proto.v1.ReadResponse;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the disk tier saves, and what it costs. Memory holds nothing, unless a test says so. */
class DiskHistoriesTest extends WithHistoryCache {
  private static final int DISK_BYTES = 2 << 20;

  private CacheDisk disk;
  private Metrics metrics;

  @BeforeEach
  void openDisk() {
    disk = new CacheDisk(directory, DISK_BYTES, 256 << 20);
    reopen(0);
  }

  private void reopen(long memoryBytes) {
    cached.close();
    cached = open(store.logs, memoryBytes, disk.tier);
    metrics = new Metrics();
    cached.measure(metrics);
  }

  @AfterEach
  void closeDisk() {
    disk.tier.close();
    assertThat(disk.openFiles()).isEmpty();
  }

  /** Returns how many events came from the store. */
  private long load(String source) throws Exception {
    long fromStore = eventsFromStore(source(source));
    disk.tier.writeQueued();
    return fromStore;
  }

  private long metric(String name) {
    return Long.parseLong(
        metrics.text().replaceFirst("(?s).*\\nvarve_history_" + name + " (\\d+).*", "$1"));
  }

  @Test
  void repeatedLoadReadsOnlyNewEventsFromTheStore() throws Exception {
    append("", "a", "t", 3);
    assertThat(load("a")).isEqualTo(3);
    append("", "b", "t", 1);
    long cursors = store.cursors.get();

    assertThat(load("a")).isZero();
    assertThat(store.cursors).hasValue(cursors);
    assertThat(metric("disk_hits_total")).isOne();

    append("", "a", "t", 1);
    assertThat(load("a")).isOne();
    assertThat(metric("disk_bytes")).isEqualTo(disk.contents().length());
  }

  @Test
  void hitReturnsToMemoryAndOnlyWorkersReadTheDisk() throws Exception {
    append("", "a", "t", 3);
    load("a");
    reopen(CACHE_BYTES);

    assertThat(isServedFromMemory(source("a"))).isFalse();
    assertThat(isServedFromMemory(source("a"))).isTrue();
    assertThat(metric("disk_hits_total")).isOne();
  }

  @Test
  void loadInTwoCallsCachesTheWholeSource() throws Exception {
    append("", "a", "t", 20);
    read(cached, source("a").setLimit(PAGE_EVENTS));
    read(cached, source("a").setFromVersion(PAGE_EVENTS + 1));
    disk.tier.writeQueued();

    assertThat(eventsFromStore(source("a").setLimit(PAGE_EVENTS))).isZero();
    assertThat(eventsFromStore(source("a").setFromVersion(PAGE_EVENTS + 1))).isZero();
  }

  @Test
  void longHistoryIsNotReadForEachPageOrForAFewEvents() throws Exception {
    append("", "long", "t", 2_000);
    load("long");

    assertThat(eventsFromStore(source("long").setFromVersion(1_999))).isEqualTo(2);
    assertThat(eventsFromStore(source("long").setLimit(2))).isEqualTo(2);
    assertThat(metric("disk_hits_total")).isZero();

    assertThat(load("long")).isZero();
    // Once, and after each garbage collection.
    assertThat(metric("disk_hits_total")).isBetween(1L, 50L);
  }

  @Test
  void longLoadIsWrittenOnceUnlessItStalls() throws Exception {
    append("", "a", "t", 3 * PAGE_EVENTS);
    PacedSink<ReadResponse> sink = PacedSink.paced();
    cached.read(source("a").build(), sink, deadline());
    for (int page = 0; page < 2; page++) {
      sink.take(1);
      sink.next();
      disk.tier.writeQueued();
    }
    assertThat(disk.tier.bytes()).isZero();

    disk.advance(Duration.ofSeconds(1));
    disk.tier.writeQueued();

    assertThat(load("a")).isEqualTo(PAGE_EVENTS);
  }

  @Test
  void growingHistoryCostsAConstantPerEvent() throws Exception {
    for (int i = 0; i < 150; i++) {
      append("", "a", "t", 2);
      assertThat(load("a")).isLessThanOrEqualTo(4 + i / 4);
    }

    int size = read(cached, source("a")).stream().mapToInt(e -> e.getSerializedSize() + 12).sum();
    assertThat(metric("disk_written_bytes_total")).isBetween((long) size, 10L * size);
  }

  @Test
  void manyErasuresOutdateOnlyTheirSourcesAndAreNotAllCompared() throws Exception {
    append("", "a", "t", 3);
    append("", "b", "t", 3);
    append("", "other", "t", 100);
    load("a");
    load("b");
    LongStream.range(7, 107).forEach(position -> erase("", position));
    erase("", 4);
    append("", "a", "t", 1);
    AtomicLong compared = new AtomicLong();
    store.onResult =
        result -> {
          compared.addAndGet(result instanceof long[] ? 1 : 0);
          return result;
        };

    assertThat(load("a")).isOne();
    assertThat(compared).hasValueLessThan(50);
    assertThat(read(cached, source("b")).get(0).getType()).isEqualTo("_varve/Erased");
  }

  @Test
  void slidingWindowIsWrittenAgainOnlyOnceItStays() throws Exception {
    append("", "a", "t", 20);
    load("a");
    long written = metric("disk_written_bytes_total");
    ReadRequest.Builder window = source("a").setTellMissing(true);
    for (int oldest = 1; oldest <= 10; oldest++) {
      append("", "a", "t", 1);
      expire("", oldest);
      read(cached, window);
      disk.tier.writeQueued();
    }
    assertThat(metric("disk_written_bytes_total")).isEqualTo(written);

    read(cached, window);
    disk.tier.writeQueued();

    assertThat(eventsFromStore(window)).isZero();
  }

  @Test
  void appendsAndFiltersWriteNothing() throws Exception {
    append("", "a", "t", 10);
    ReadRequest.Builder tagged = ReadRequest.newBuilder();
    tagged.getFilterBuilder().addAnyOfBuilder().addTags("t");
    read(cached, tagged);
    disk.tier.writeQueued();

    assertThat(disk.openFiles()).isEmpty();
  }

  @Test
  void shrinksWithTheFreeSpaceAndKeepsTheNewestHistories() throws Exception {
    for (int i = 0; i < 40; i++) {
      append("", "s" + i, "t", 100);
      load("s" + i);
    }
    disk.availableBytes = disk.tier.bytes() / 2;
    disk.tier.writeQueued();

    assertThat((long) disk.contents().length()).isBetween(1L, disk.availableBytes);
    assertThat(load("s39")).isZero();
    assertThat(load("s0")).isEqualTo(100);

    disk.availableBytes = 0;
    load("s1");
    assertThat(disk.openFiles()).isEmpty();
  }

  @Test
  void writesArePacedAndAFailureOnlyDelaysThem() throws Exception {
    Duration idle = disk.tier.writeQueued();
    append("", "a", "t", 3);
    disk.full = true;
    read(cached, source("a"));
    assertThat(disk.tier.writeQueued()).isEqualTo(Duration.ofMinutes(1));
    disk.full = false;
    assertThat(load("a")).isEqualTo(3);
    assertThat(load("a")).isZero();

    NewEvent.Builder large =
        event("b", "t").toBuilder().setData(ByteString.copyFrom(new byte[4_000]));
    apply(
        CommandFactory.append(
            "",
            Append.newBuilder().addAllEvents(Collections.nCopies(100, large.build())),
            Instant.EPOCH));
    while (metric("disk_written_bytes_total") < 8 << 20) {
      disk.tier.clear();
      load("b");
    }
    // The clock stands still.
    assertThat(disk.tier.writeQueued().toMillis())
        .isGreaterThan(idle.toMillis())
        .isBetween(125L, 135L);
  }

  @Test
  void readThatBeganBeforeAnErasureDoesNotWriteItsEventsAfterThePurge() throws Exception {
    append("", "a", "t", 2 * PAGE_EVENTS);
    PacedSink<ReadResponse> sink = PacedSink.paced();
    cached.read(source("a").build(), sink, deadline());
    sink.take(1);
    assertThat(sink.next().getEventsCount()).isEqualTo(PAGE_EVENTS);
    erase("", 1);
    disk.tier.writeQueued();
    disk.tier.clear();

    sink.take(2);
    assertThat(sink.end()).isEqualTo(Error.getDefaultInstance());
    disk.tier.writeQueued();

    assertThat(disk.contents()).isEmpty();
  }

  @Test
  void filesHaveNoNameThatCouldOutliveTheProcess() throws Exception {
    Files.createFile(directory.resolve("history-cache")); // as a crash can leave it
    append("", "a", "t", 3);
    load("a");

    assertThat(disk.contents()).contains("payload");
    assertThat(directory).isDirectoryNotContaining("glob:**history-cache*");
  }

  @Test
  void historyOfAnotherKeyIsRefused() {
    ByteString filter = ByteString.copyFromUtf8("a");
    HistoryCodec tenant = new HistoryCodec(new HistoryCache.Key(1, filter, filter, true));
    HistoryCodec other = new HistoryCodec(new HistoryCache.Key(2, filter, filter, true));
    byte[] stored = tenant.encode(History.empty(new History.Epoch(0, 0)));

    assertThatThrownBy(() -> other.decode(stored)).isInstanceOf(IOException.class);
  }

  @Test
  void indexTakesMemoryOnlyAsSourcesAreLoaded() throws Exception {
    reopen(CACHE_BYTES);
    long before = disk.tier.heapBytes();
    for (int i = 0; i < 300; i++) {
      append("", "s" + i, "t", 5);
      load("s" + i);
    }
    long indexBytes = disk.tier.heapBytes() - before;

    assertThat(indexBytes / HistoryIndex.ENTRY_BYTES).isBetween(280L, 1_024L);
    assertThat(metric("cache_bytes")).isBetween(CACHE_BYTES / 2L, CACHE_BYTES - indexBytes);
    for (int i = 0; i < 300; i++) {
      assertThat(load("s" + i)).isZero();
    }
  }

  @Test
  void nearlyFullIndexLosesHardlyAnyEntry() {
    HistoryIndex index = new HistoryIndex(20_000);
    int[] hashes = new Random(1).ints(19_000).toArray();
    for (int i = 0; i < hashes.length; i++) {
      index.put(hashes[i], new HistoryIndex.Entry(1 + i, 1, 1));
    }

    assertThat(Arrays.stream(hashes).filter(hash -> index.get(hash) == null)).hasSizeLessThan(100);
  }

  @Test
  void fullIndexKeepsTheNewestEntries() {
    HistoryIndex index = new HistoryIndex(16);
    for (int i = 1; i <= 20; i++) {
      index.put(i, new HistoryIndex.Entry(i, 1, 1));
    }

    assertThat(IntStream.rangeClosed(1, 20).filter(i -> index.get(i) == null))
        .containsExactly(1, 2, 3, 4);
  }
}
