package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.CreateLogs;
import io.varve.proto.replicated.v1.Founding;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.AppendId;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Origin;
import io.varve.statemachine.EmptyStoreException;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoreException;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.audit.StoreAudit.Report;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.model.RawStore.Row;
import io.varve.statemachine.snapshot.FileTrees;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The audit passes an intact store and detects corruption. */
@Tag("integration")
class StoreAuditTest {

  /** Beyond the first kept chain hash. */
  private static final int EVENTS = 1_100;

  private static final int EVENTS_PER_APPEND = 4;

  private static final List<String> COLUMNS =
      List.of(
          "events",
          "by_source",
          "sources",
          "labels",
          "names",
          "latest",
          "origins",
          "by_origin",
          "appends",
          "meta");
  private static final Scratch SCRATCH = new Scratch();
  private static Path intact = Path.of("");

  @BeforeAll
  static void writeIntactStore() {
    intact = intactStore(EVENTS);
  }

  private static Path intactStore(int events) {
    Path store = SCRATCH.fresh("store");
    Path checkpoint = SCRATCH.fresh("sound");
    try (StoreCore core = StoreCore.open(store, CoreReplica.SMALL)) {
      long index = 0;
      core.apply(1, index++, founding().toByteString());
      for (int n = 0; n < events; n += EVENTS_PER_APPEND) {
        core.apply(1, index++, appends(n).toByteString());
      }
      core.checkpoint(checkpoint);
    }
    return checkpoint;
  }

  @AfterAll
  static void cleanUp() {
    SCRATCH.close();
  }

  @Test
  void intactStorePassesAudit() {
    Report report = StoreAudit.run(intact);

    assertThat(report.problems()).isEmpty();
    assertThat(report.clean()).isTrue();
    assertThat(report.head()).isEqualTo(EVENTS);
    assertThat(report.chainPosition()).isEqualTo(EVENTS);
    assertThat(report.chainHash()).hasSize(64).isNotEqualTo("0".repeat(64));
    assertThat(report.appliedTerm()).isEqualTo(1);
    assertThat(report.appliedIndex()).isEqualTo(EVENTS / EVENTS_PER_APPEND);
    assertThat(report.logIdentity()).isEqualTo(founding().getFounding().getLogIdentity());
  }

  @Test
  void emptyStorePassesAudit() {
    Path store = SCRATCH.fresh("new");
    StoreCore.open(store, CoreReplica.SMALL).close();

    Report report = StoreAudit.run(store);

    assertThat(report.problems()).isEmpty();
    assertThat(report.head()).isZero();
    assertThat(report.appliedIndex()).isEqualTo(-1);
    assertThat(report.chainHash()).isEqualTo("0".repeat(64));
  }

  @Test
  void reportsChainHashAtRequestedPosition() {
    Report early = StoreAudit.run(intact, 1_024);

    assertThat(early.clean()).isTrue();
    assertThat(early.chainPosition()).isEqualTo(1_024);
    assertThat(early.chainHash()).isNotEqualTo(StoreAudit.run(intact).chainHash());
    try (RawStore raw = RawStore.open(intact, true)) {
      assertThat(raw.rows("meta").stream().map(row -> HexFormat.of().formatHex(row.value())))
          .contains(early.chainHash());
    }
  }

  @Test
  void auditModifiesNoFiles() throws IOException {
    Path copy = SCRATCH.copy(intact);
    Map<String, FileTime> before = files(copy);

    StoreAudit.run(copy);

    assertThat(files(copy)).isEqualTo(before);
  }

  @Test
  void emptyOrMissingDirectoryIsRejected() throws IOException {
    Path empty = Files.createDirectory(SCRATCH.fresh("empty"));

    assertThatThrownBy(() -> StoreAudit.run(empty)).isInstanceOf(StoreException.class);
    assertThatThrownBy(() -> StoreAudit.run(SCRATCH.fresh("absent")))
        .isInstanceOf(StoreException.class);
  }

  @Test
  void neverFlushedStoreIsReportedAsEmpty() {
    Path store = SCRATCH.fresh("unflushed");
    StoreCore.open(store, CoreReplica.SMALL.toBuilder().flushOnClose(false).build()).close();

    assertThatThrownBy(() -> StoreAudit.run(store))
        .isInstanceOf(EmptyStoreException.class)
        .hasMessageContaining("nothing was ever flushed");
  }

  @Test
  void problemsAreBoundedAndCounted() {
    Report report =
        audit(raw -> raw.rows("labels").forEach(row -> raw.delete("labels", row.key())));

    assertThat(report.problems()).hasSize(StoreAudit.MAX_PROBLEMS);
    assertThat(report.problemCount()).isGreaterThan(EVENTS);
  }

  @Test
  void sourceReadFailsAtMissingVersion() {
    Path copy = SCRATCH.copy(intact);
    try (RawStore raw = RawStore.open(copy, false)) {
      raw.delete("by_source", key(1, 2));
    }

    try (StoreCore core = StoreCore.open(copy, CoreReplica.SMALL);
        EventCursor source =
            core.reader()
                .source(
                    core.reader().event(1).orThrow().source(), 1, LogReader.Direction.FORWARD)) {
      assertThat(source.next()).isPresent();
      assertThatThrownBy(source::next).hasMessageContaining("has no version 2");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"by_source", "labels"})
  void detectsWrongPositionWithinABlock(String column) {
    Path store = SCRATCH.fresh("blocks");
    try (StoreCore core = StoreCore.open(store, CoreReplica.SMALL)) {
      core.apply(
          1,
          0,
          founding().toBuilder().setFormat(Capability.INDEX_BLOCKS.level()).build().toByteString());
      for (int entry = 0; entry < 20; entry++) {
        core.apply(1, entry + 1, appends(entry * EVENTS_PER_APPEND).toByteString());
      }
    }
    assertThat(StoreAudit.run(store).problems()).isEmpty();

    try (RawStore raw = RawStore.open(store, false)) {
      alterValue(raw, column, key(1, 1), block -> block[block.length - 1]++);
    }

    assertThat(StoreAudit.run(store).problems())
        .anyMatch(problem -> problem.startsWith(column + " 1, "));
  }

  @TestFactory
  Stream<DynamicTest> detectsEveryKindOfCorruption() {
    Map<String, Damage> damages = new LinkedHashMap<>();
    damages.put(
        "a payload altered",
        new Damage(
            raw -> alterValue(raw, "events", key(500), record -> record[record.length - 1] ^= 1),
            "meta: the chain hash kept at 1024 does not match the events",
            "meta: the chain hash at the head does not match the events",
            "appends 497: the digest does not match its events"));
    damages.put(
        "a salt altered",
        new Damage(
            raw -> alterValue(raw, "events", key(1_090), record -> record[record.length - 9] ^= 1),
            "meta: the chain hash at the head does not match the events"));
    damages.put(
        "two records exchanged",
        new Damage(
            raw -> {
              byte[] one = value(raw, "events", key(10));
              raw.put("events", key(10), value(raw, "events", key(11)));
              raw.put("events", key(11), one);
            },
            "events 10: records its position as 11",
            "events 11: records its position as 10",
            "meta: the chain hash kept at 1024 does not match the events"));
    damages.put(
        "a record missing",
        new Damage(
            raw -> raw.delete("events", key(10)),
            "events 10: missing, the next is 11",
            "appends 9: of its 4 events, 3 are present"));
    damages.put(
        "the last record missing",
        new Damage(
            raw -> raw.delete("events", key(EVENTS)),
            "meta: head 1100, the newest event is at 1099"));
    damages.put(
        "an extra record",
        new Damage(
            raw -> raw.put("events", key(EVENTS + 1), value(raw, "events", key(EVENTS))),
            "events 1101: records its position as 1100",
            "meta: head 1100, the newest event is at 1101"));
    damages.put(
        "a record cut short",
        new Damage(
            raw -> raw.put("events", key(7), Arrays.copyOf(value(raw, "events", key(7)), 20)),
            "events 0x0000000000000007: malformed: "));
    damages.put(
        "a version missing",
        new Damage(
            raw -> raw.delete("by_source", key(1, 3)),
            "by_source 1, 3: missing, the next version is 4",
            "by_source 1, 3: missing, the event is at "));
    damages.put(
        "an extra version",
        new Damage(
            raw -> raw.put("by_source", key(1, 900), key(900)),
            "by_source 1, 900: no event at 900 has this source and version"));
    damages.put(
        "a version at another position",
        new Damage(
            raw -> raw.put("by_source", key(1, 3), key(900)),
            "by_source 1, 3: no event at 900 has this source and version",
            "by_source 1, 3: names position 900, the event is at "));
    damages.put(
        "a posting missing",
        new Damage(
            raw -> raw.delete("labels", key(1, 1)), "labels 1, 1: missing, the event there has"));
    damages.put(
        "an extra posting",
        new Damage(
            raw -> raw.put("labels", key(1, EVENTS + 5), new byte[0]),
            "labels 1, 1105: no event has this label"));
    damages.put(
        "an extra list",
        new Damage(
            raw -> raw.put("labels", key(9_999, 3), new byte[0]),
            "labels 9999, 3: no event has this label"));
    damages.put(
        "a latest missing",
        new Damage(
            raw -> raw.delete("latest", last(raw, "latest").key()),
            "missing, an event with that key"));
    damages.put(
        "a latest that is not the newest",
        new Damage(
            raw ->
                alterValue(
                    raw,
                    "latest",
                    last(raw, "latest").key(),
                    value -> ByteBuffer.wrap(value).putLong(0, earlierWithSameKey(value))),
            "an event with that key is at "));
    damages.put(
        "an extra latest",
        new Damage(
            raw -> raw.put("latest", utf8(key(1), "nobody"), key(3)),
            "latest 1, \"nobody\": no event at 3 has this source and key"));
    damages.put(
        "a source missing",
        new Damage(
            raw -> raw.delete("sources", "source-3".getBytes(StandardCharsets.UTF_8)),
            "sources \"source-3\": missing, used by the event at "));
    damages.put(
        "an extra source",
        new Damage(
            raw -> raw.put("sources", "nobody".getBytes(StandardCharsets.UTF_8), key(77)),
            "with numbers up to 77"));
    damages.put(
        "a source's number given twice",
        new Damage(
            raw -> raw.put("sources", "nobody".getBytes(StandardCharsets.UTF_8), key(1)),
            "duplicate number 1"));
    damages.put(
        "a name missing",
        new Damage(
            raw -> raw.delete("names", raw.rows("names").get(0).key()),
            "missing, used by the event"));
    damages.put(
        "an extra name",
        new Damage(
            raw -> raw.put("names", new byte[] {5, 'x'}, key(4_000)), "with numbers up to 4000"));
    damages.put(
        "a name of no kind",
        new Damage(
            raw -> raw.put("names", new byte[] {99, 'x'}, key(4_000)),
            "names 0x6378: malformed: "));
    damages.put(
        "a digest altered",
        new Damage(
            raw -> alterValue(raw, "appends", key(9), row -> row[20] ^= 1),
            "appends 9: the digest does not match its events"));
    damages.put(
        "a count altered",
        new Damage(
            raw -> alterValue(raw, "appends", key(9), row -> row[32]++),
            "appends 9: the digest does not match its events",
            "appends 9: its events have several recorded times",
            "appends 13: begins within the append that ends at 13"));
    damages.put(
        "an append above the head",
        new Damage(
            raw -> raw.put("appends", key(EVENTS), value(raw, "appends", key(9))),
            "appends 1100: 4 events, the head is 1100"));
    damages.put(
        "a kept chain hash altered",
        new Damage(
            raw -> alterValue(raw, "meta", chainKey(1_024), hash -> hash[0] ^= 1),
            "meta: the chain hash kept at 1024 does not match the events"));
    damages.put(
        "a kept chain hash missing",
        new Damage(
            raw -> raw.delete("meta", chainKey(1_024)), "meta: no chain hash is kept at 1024"));
    damages.put(
        "an extra kept chain hash",
        new Damage(raw -> raw.put("meta", chainKey(1_000), new byte[32]), "meta 0x03", ": extra"));
    damages.put(
        "no settings",
        new Damage(raw -> raw.delete("meta", new byte[] {2}), "meta: the log has no identity"));
    damages.put(
        "no state",
        new Damage(
            raw -> raw.delete("meta", new byte[] {1}),
            "meta: head 0, the newest event is at 1100"));
    damages.put(
        "a local-first number missing",
        new Damage(
            raw -> raw.delete("by_origin", key(1, 2)),
            "by_origin 1, 2: missing, the next number is 3",
            "by_origin 1, 2: missing, the event is at "));
    damages.put(
        "the last void missing",
        new Damage(
            raw -> raw.delete("by_origin", last(raw, "by_origin").key()),
            "is not the last committed number"));
    damages.put(
        "a local-first number at another position",
        new Damage(
            raw -> raw.put("by_origin", key(2, 1), key(3)),
            "by_origin 2, 1: no event at 3 has this origin and number",
            "by_origin 2, 1: names position 3, the event is at "));
    damages.put(
        "a local-first number made a void",
        new Damage(
            raw -> raw.put("by_origin", key(2, 1), key(0)),
            "by_origin 2, 1: names position 0, the event is at "));
    damages.put(
        "an extra local-first number",
        new Damage(
            raw -> raw.put("by_origin", key(7, 1), key(1)),
            "by_origin 4: no key of this number",
            "by_origin 7, 1: no event at 1 has this origin and number"));
    damages.put(
        "a malformed local-first number",
        new Damage(
            raw -> raw.put("by_origin", new byte[] {1}, key(1)), "by_origin 0x01: malformed: "));
    damages.put(
        "an event of a log that was never made",
        new Damage(
            raw -> raw.put("events", key(0xFFFFL << 48 | 1, 1), key(1)), "belongs to no log"));
    damages.put(
        "an origin missing",
        new Damage(
            raw -> raw.delete("origins", last(raw, "origins").key()),
            "missing, used by the event at ",
            "origins: 2 names with numbers up to "));
    damages.put(
        "an origin's last number altered",
        new Damage(
            raw -> alterValue(raw, "origins", last(raw, "origins").key(), row -> row[15]--),
            "is not the last committed number"));
    damages.put(
        "an origin's number given twice",
        new Damage(
            raw -> raw.put("origins", last(raw, "origins").key(), key(1, 1)),
            "duplicate number 1"));
    damages.put(
        "the count of origins altered",
        new Damage(
            raw -> raw.put("origins", new byte[0], key(9)),
            "origins: 9 are counted, 3 have numbers"));
    String[] state = {
      "",
      "",
      "meta: head ",
      "meta: recorded time ",
      "meta: the next number of sources is ",
      "meta: the next number of names is "
    };
    for (int field = 2; field < state.length; field++) {
      int lowestByte = 8 * field + 7;
      damages.put(
          state[field] + "altered",
          new Damage(
              raw -> alterValue(raw, "meta", new byte[] {1}, row -> row[lowestByte] ^= 1),
              state[field]));
    }
    return damages.entrySet().stream()
        .map(damage ->
            DynamicTest.dynamicTest(
                damage.getKey(),
                () -> {
                  Report report = audit(damage.getValue().action);
                  assertThat(report.clean()).isFalse();
                  for (String expectedProblem : damage.getValue().expectedProblems) {
                    assertThat(report.problems())
                        .as(expectedProblem)
                        .anyMatch(problem -> problem.contains(expectedProblem));
                  }
                }));
  }

  /**
   * Covers every column family, except data that cannot be cross-checked: the presence and value of
   * an append id, the applied index and term, and the settings.
   */
  @Test
  void detectsRandomRowLossAndBitFlips() {
    Random random = new Random(20261121);
    // This store has every kind of row except a stored chain hash, and is much faster to audit.
    Path small = intactStore(160);

    for (int i = 0; i < 80; i++) {
      String column = COLUMNS.get(i % COLUMNS.size());
      String[] done = {""};
      Consumer<RawStore> damage =
          raw -> {
            List<Row> rows = raw.rows(column);
            Row row = rows.get(random.nextInt(rows.size()));
            boolean lost = random.nextInt(3) == 0 && !column.equals("appends");
            int bit = bit(random, column, row);
            if (bit < 0 || lost) {
              raw.delete(column, row.key());
            } else {
              row.value()[bit / 8] ^= (byte) (1 << (bit % 8));
              raw.put(column, row.key(), row.value());
            }
            done[0] =
                column
                    + " "
                    + HexFormat.of().formatHex(row.key())
                    + (bit < 0 || lost ? " lost" : " bit " + bit + " turned");
          };
      assertThat(isFound(column.equals("meta") ? intact : small, damage))
          .as("%s", done[0])
          .isTrue();
    }
  }

  /** At the newest format level, where a row holds many entries. */
  @ParameterizedTest
  @ValueSource(strings = {"", "other"})
  void reportsRandomlyAlteredDeletedOrAddedRow(String log) {
    Path store = SCRATCH.fresh("newest");
    try (StoreCore core = StoreCore.open(store, CoreReplica.SMALL)) {
      List<Command.Builder> commands = new ArrayList<>(List.of(founding().toBuilder()));
      commands.add(
          Command.newBuilder()
              .setCreateLogs(
                  CreateLogs.newBuilder().setIdentitySeed(Planner.id(2)).addNames("other")));
      for (int n = 0; n < EVENTS; n += EVENTS_PER_APPEND) {
        commands.add(
            Command.newBuilder()
                .setAppendBatch(appends(n).getAppendBatch().toBuilder().addLogs(log)));
      }
      for (Command.Builder command : commands) {
        core.apply(
            1,
            core.appliedIndex() + 1,
            command.setFormat(Capability.NEWEST_LEVEL).build().toByteString());
      }
    }
    assertThat(StoreAudit.run(store).problems()).isEmpty();
    Random random = new Random(20261228 + log.length());
    for (String column : COLUMNS) {
      for (Change change : Change.values()) {
        if (column.equals("appends") && change == Change.DELETE) {
          continue; // Looks like an append without an id.
        }
        assertThat(audit(store, raw -> changeRandomRow(raw, column, change, random)).problems())
            .as("%s in %s", change, column)
            .anyMatch(problem -> problem.contains(column) || problem.contains("chain hash"))
            .noneMatch(problem -> problem.contains("although lookups do"));
      }
    }
  }

  private enum Change {
    ALTER,
    DELETE,
    ADD
  }

  private static void changeRandomRow(RawStore raw, String column, Change change, Random random) {
    List<Row> all = raw.rows(column);
    // Of meta only chain hashes, and of names no append ids: see StoreAudit for what it cannot
    // check.
    List<Row> rows =
        all.stream()
            .filter(row ->
                !column.equals("meta")
                    || (row.value().length == 32 && row.key().length > Long.BYTES))
            .filter(row -> !column.equals("names") || row.key().length < 20)
            .filter(row -> (change == Change.ALTER ? row.value() : row.key()).length > 0)
            .toList();
    Row row = rows.get(random.nextInt(rows.size()));
    switch (change) {
      case ALTER -> {
        int bit = bit(random, column, row);
        alterValue(raw, column, row.key(), value -> value[bit / 8] ^= (byte) (1 << (bit % 8)));
      }
      case DELETE -> raw.delete(column, row.key());
      case ADD -> {
        byte[] key = row.key().clone();
        while (all.stream().anyMatch(other -> Arrays.equals(other.key(), key))) {
          key[key.length - 1 - random.nextInt(2)] = (byte) random.nextInt(128);
        }
        raw.put(column, key, row.value());
      }
    }
  }

  /** Counts and sums of positions stay the same. */
  @ParameterizedTest
  @ValueSource(strings = {"sources", "names", "by_source", "latest", "by_origin"})
  void detectsSwappedValues(String column) {
    Report report =
        audit(raw -> {
          List<Row> rows = raw.rows(column);
          raw.put(column, rows.get(0).key(), rows.get(1).value());
          raw.put(column, rows.get(1).key(), rows.get(0).value());
        });
    assertThat(report.problems())
        .anyMatch(
            problem -> problem.contains(" is at ") || problem.contains("the event there has"));
  }

  private static boolean isFound(Path store, Consumer<RawStore> damage) {
    try {
      return !audit(store, damage).clean();
    } catch (StoreException e) {
      return true; // A store without its format row cannot be opened.
    }
  }

  /** A bit of a row's value that can be checked; −1 if it has none. */
  private static int bit(Random random, String column, Row row) {
    int from = 0;
    int to = row.value().length;
    if (column.equals("appends")) {
      from = 16; // Skips the id.
    } else if (column.equals("meta") && row.key().length == 1) {
      from = row.key()[0] == 1 ? 16 : to; // Skips the term, the index and all settings.
    }
    return from >= to ? -1 : 8 * from + random.nextInt(8 * (to - from));
  }

  // ---- Damage

  /** A corruption, and the problems that the audit must report for it. */
  private static final class Damage {
    private final Consumer<RawStore> action;
    private final List<String> expectedProblems;

    Damage(Consumer<RawStore> action, String... expectedProblems) {
      this.action = action;
      this.expectedProblems = List.of(expectedProblems);
    }
  }

  private static Report audit(Consumer<RawStore> damage) {
    return audit(intact, damage);
  }

  private static Report audit(Path store, Consumer<RawStore> damage) {
    Path copy = SCRATCH.copy(store);
    try (RawStore raw = RawStore.open(copy, false)) {
      damage.accept(raw);
    }
    try {
      return StoreAudit.run(copy);
    } finally {
      FileTrees.delete(copy);
    }
  }

  private static void alterValue(
      RawStore raw, String column, byte[] key, Consumer<byte[]> alteration) {
    byte[] value = value(raw, column, key);
    alteration.accept(value);
    raw.put(column, key, value);
  }

  private static byte[] value(RawStore raw, String column, byte[] key) {
    return raw.rows(column).stream()
        .filter(row -> Arrays.equals(row.key(), key))
        .findFirst()
        .orElseThrow()
        .value();
  }

  private static Row last(RawStore raw, String column) {
    List<Row> rows = raw.rows(column);
    return rows.get(rows.size() - 1);
  }

  /** Events of one source and key come every 5 × 7 positions. */
  private static long earlierWithSameKey(byte[] position) {
    return ByteBuffer.wrap(position).getLong() - 35;
  }

  private static byte[] key(long number) {
    return ByteBuffer.allocate(8).putLong(number).array();
  }

  private static byte[] key(long first, long second) {
    return ByteBuffer.allocate(16).putLong(first).putLong(second).array();
  }

  private static byte[] chainKey(long position) {
    return ByteBuffer.allocate(9).put((byte) 3).putLong(position).array();
  }

  private static byte[] utf8(byte[] prefix, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    return ByteBuffer.allocate(prefix.length + bytes.length).put(prefix).put(bytes).array();
  }

  private static Map<String, FileTime> files(Path directory) throws IOException {
    Map<String, FileTime> files = new TreeMap<>();
    try (Stream<Path> list = Files.list(directory)) {
      for (Path file : list.toList()) {
        files.put(file.getFileName().toString(), Files.getLastModifiedTime(file));
      }
    }
    return files;
  }

  // ---- An intact store

  private static Command founding() {
    return Command.newBuilder()
        .setFormat(1)
        .setFounding(
            Founding.newBuilder()
                .setLogIdentity(Planner.id(1))
                .setLog("default")
                .setDedupWindow(EVENTS)
                .setScopeStepLimit(1_000))
        .build();
  }

  /** One append with an id, or every tenth time a push from one of three buffers, with a void. */
  private static Command appends(int from) {
    Append.Builder append = Append.newBuilder();
    if (from % 40 == 36) {
      long run = from / 40;
      long first = run / 3 * (EVENTS_PER_APPEND + 1) + 1;
      append.setOrigin(
          Origin.newBuilder()
              .setClientId("client")
              .setBufferId("buffer-" + run % 3)
              .setFirstSequence(first)
              .addVoids(first + EVENTS_PER_APPEND));
    } else {
      append.setAppendId(AppendId.newBuilder().setId(Planner.id(from)).setKnownPosition(from));
    }
    for (int n = from; n < from + EVENTS_PER_APPEND; n++) {
      append.addEvents(
          NewEvent.newBuilder()
              .setSource("source-" + n % 5)
              .setType("Type" + n % 3)
              .setSourceType(n % 2 == 0 ? "Thing" : "")
              .setStreamId("2026-" + n / 100)
              .addTags("n:" + n)
              .addTags("seven:" + n % 7)
              .setKey("key-" + n % 7)
              .setData(ByteString.copyFromUtf8("{\"n\":" + n + "}")));
    }
    return Planner.command(
        AppendBatch.newBuilder()
            .setRecordedMicros(1_000L + from)
            .setSaltSeed(Planner.id(from))
            .addAppends(append));
  }
}
