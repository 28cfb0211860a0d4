package io.varve.statemachine.core;

import static io.varve.statemachine.core.TestLog.append;
import static io.varve.statemachine.core.TestLog.filter;
import static io.varve.statemachine.core.TestLog.tags;
import static io.varve.statemachine.core.TestLog.types;
import static io.varve.statemachine.core.TestLog.withId;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Append;
import io.varve.statemachine.CorruptStoreException;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.StoreDiskException;
import io.varve.statemachine.StoreOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.rocksdb.Options;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;

/** After a bit flip anywhere in a store, every read is correct or reports corruption. */
class StoreCorruptionTest {

  private static final int EVENTS = 3_000;
  private static final int FLIPS_PER_FILE = 4;

  private static final StoreOptions OPTIONS = StoreOptions.builder().flushOnClose(false).build();

  /** Queries that cover each kind of read, and much of each column family. */
  private static final Map<String, Function<LogReader, Object>> QUERIES = queries();

  @TempDir static Path root;

  private static Path intact;
  private static Map<String, Object> answers;

  private static Map<String, Function<LogReader, Object>> queries() {
    Map<String, Function<LogReader, Object>> queries = new LinkedHashMap<>();
    for (Direction direction : Direction.values()) {
      long from = direction == Direction.FORWARD ? 1 : Long.MAX_VALUE;
      queries.put("log " + direction, log -> all(log.log(from, direction)));
      queries.put(
          "sources " + direction, log -> each(i -> all(log.source("s" + i, from, direction))));
      queries.put(
          "tags " + direction, log -> all(log.filter(filter(tags("t1", "all")), from, direction)));
      queries.put(
          "types " + direction, log -> all(log.filter(filter(types("T1", "T2")), from, direction)));
    }
    queries.put("sources", log -> log.sources("", "", 10_000));
    queries.put("latest", log -> each(i -> log.latest("s" + i, "", "", 100, 1 << 20)));
    queries.put("versions", log -> each(i -> log.version("s" + i)));
    queries.put("positions", log -> each(i -> log.position("s" + i, 2)));
    queries.put("times", log -> each(i -> log.positionAt(TestLog.RECORDED + i)));
    queries.put("appends", log -> each(i -> log.append(new UUID(0, i))));
    queries.put("chain", log -> each(i -> log.chainHash(i * 2)));
    return queries;
  }

  private static List<Object> each(Function<Integer, Object> query) {
    List<Object> answers = new ArrayList<>();
    for (int i = 0; i < EVENTS; i += 97) {
      answers.add(query.apply(i));
    }
    return answers;
  }

  private static int all(EventCursor cursor) {
    return TestLog.events(cursor).hashCode();
  }

  @BeforeAll
  static void fill() {
    intact = root.resolve("intact");
    SplittableRandom random = new SplittableRandom(7);
    try (TestLog log = TestLog.founded(intact)) {
      List<Append> entry = new ArrayList<>();
      for (int i = 0; i < EVENTS; i++) {
        byte[] data = new byte[100];
        random.nextBytes(data);
        entry.add(
            withId(
                new UUID(0, i),
                0,
                append(
                    TestLog.event("s" + i % 2_000, "T" + i % 5, "t" + i % 3, "all").toBuilder()
                        .setKey("k" + i)
                        .setData(ByteString.copyFrom(data))
                        .build())));
        if (entry.size() == 100) {
          log.append(TestLog.RECORDED + i, entry.toArray(Append[]::new));
          entry.clear();
        }
      }
    }
    answers = ask(intact);
    assertThat(answers.values()).noneMatch(CorruptStoreException.class::isInstance);
  }

  /** Returns each query's result, or its corruption error. */
  private static Map<String, Object> ask(Path store) {
    Map<String, Object> answers = new LinkedHashMap<>();
    try (StoreCore core = StoreCore.open(store, OPTIONS)) {
      QUERIES.forEach((query, ask) -> {
        Object answer;
        try {
          answer = ask.apply(core.reader());
        } catch (CorruptStoreException e) {
          answer = e;
        }
        answers.put(query, answer);
      });
    } catch (CorruptStoreException e) {
      QUERIES.keySet().forEach(query -> answers.put(query, e));
    }
    return answers;
  }

  /** Copies the intact store, so that one file can be corrupted without affecting other copies. */
  private static Path copy(String damaged) {
    try {
      Path copy = Files.createTempDirectory(root, "copy");
      try (Stream<Path> files = Files.list(intact)) {
        for (Path file : files.toList()) {
          Path to = copy.resolve(file.getFileName());
          if (file.toString().endsWith(".sst") && !file.endsWith(damaged)) {
            Files.createLink(to, file);
          } else {
            Files.copy(file, to);
          }
        }
      }
      return copy;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> files(String pattern) throws IOException {
    try (Stream<Path> files = Files.list(intact)) {
      return files
          .map(file -> file.getFileName().toString())
          .filter(name -> name.matches(pattern))
          .sorted()
          .toList();
    }
  }

  @Test
  @Tag("integration")
  void bitFlipInSstFileNeverYieldsAWrongResult() throws IOException {
    SplittableRandom random = new SplittableRandom(11);
    List<String> tables = files(".*\\.sst");
    assertThat(tables).hasSizeGreaterThanOrEqualTo(8);
    for (String table : tables) {
      int refused = 0;
      for (int flip = 0; flip < FLIPS_PER_FILE; flip++) {
        Path copy = copy(table);
        long bit = random.nextLong(Files.size(copy.resolve(table)) * Byte.SIZE);
        BitFlip.at(copy.resolve(table), bit);

        for (Map.Entry<String, Object> given : ask(copy).entrySet()) {
          if (given.getValue() instanceof CorruptStoreException) {
            refused++;
          } else {
            assertThat(given.getValue())
                .as("%s, with bit %s of %s flipped", given.getKey(), bit, table)
                .isEqualTo(answers.get(given.getKey()));
          }
        }
      }
      assertThat(refused).as("refusals by damage to " + table).isPositive();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"MANIFEST-.*", "CURRENT"})
  void corruptManifestOrCurrentFileFailsOpen(String kind) throws IOException {
    SplittableRandom random = new SplittableRandom(13);
    for (int flip = 0; flip < 10; flip++) {
      Path copy = copy("");
      Path file = copy.resolve(files(kind).get(0));
      long bit = random.nextLong(Files.size(file) * Byte.SIZE);
      BitFlip.at(file, bit);

      assertThatThrownBy(() -> StoreCore.open(copy, OPTIONS).close())
          .as("with bit %s of %s flipped", bit, file)
          .isInstanceOf(CorruptStoreException.class)
          .hasMessageContaining(copy.toString());
    }
  }

  /** A directory can be opened as a file but not read, which simulates a bad sector. */
  @Test
  void unreadableManifestIsReportedAsCorruption() throws IOException {
    Path copy = copy("");
    Path manifest = copy.resolve(files("MANIFEST-.*").get(0));
    Files.delete(manifest);
    Files.createDirectory(manifest);

    assertThatThrownBy(() -> StoreCore.open(copy, OPTIONS).close())
        .isInstanceOf(CorruptStoreException.class);
  }

  @Test
  void unopenableSstFileIsADiskErrorNotCorruption() throws IOException {
    Path copy = copy("");
    Path table = copy.resolve(files(".*\\.sst").get(0));
    Files.delete(table);
    Files.createSymbolicLink(table, table);

    assertThatThrownBy(() -> StoreCore.open(copy, OPTIONS).close())
        .isInstanceOf(StoreDiskException.class);
  }

  /** Unconditional appends never read the labels' posting lists, but compaction does. */
  @Test
  @Timeout(60)
  @Tag("integration")
  void corruptionFoundByCompactionFailsWrites() throws Exception {
    String labels = table("labels");
    Path copy = copy(labels);
    BitFlip.at(copy.resolve(labels), 800);
    Append more = append(TestLog.event("s1", "T1", "t0", "t1", "t2", "all"));
    // With this buffer size, every other entry writes the posting lists.
    TestLog log = TestLog.open(copy, OPTIONS.toBuilder().writeBufferBytes(1 << 20).build());
    assertThatThrownBy(
            () -> {
              // If a flush hits the corruption before an append does, closing fails as well.
              try (log) {
                while (!Thread.interrupted()) {
                  log.append(Collections.nCopies(500, more).toArray(Append[]::new));
                  log.core().flush();
                }
              }
            })
        .isInstanceOf(CorruptStoreException.class)
        .hasMessageContaining(labels);
  }

  /** The file of a column family; the intact store was flushed once. */
  private static String table(String columnFamily) throws IOException, RocksDBException {
    for (String table : files(".*\\.sst")) {
      try (Options options = new Options();
          SstFileReader reader = new SstFileReader(options)) {
        reader.open(intact.resolve(table).toString());
        String name =
            new String(reader.getTableProperties().getColumnFamilyName(), StandardCharsets.UTF_8);
        if (name.equals(columnFamily)) {
          return table;
        }
      }
    }
    throw new AssertionError("no file of " + columnFamily);
  }
}
