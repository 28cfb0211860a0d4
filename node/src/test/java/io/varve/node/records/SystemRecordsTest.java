package io.varve.node.records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.node.LocalReplicator;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.LogReader;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemRecordsTest {

  private final SystemRecords<Integer> lenient = numbers(OnMalformed.SKIP);
  private final SystemRecords<Integer> strict = numbers(OnMalformed.FAIL);
  private final LocalReplicator raft;
  private final LogReader log;

  SystemRecordsTest(@TempDir Path directory) {
    raft = new LocalReplicator(directory, 1_000);
    log = raft.reader();
  }

  @AfterEach
  void close() {
    raft.close();
  }

  private static SystemRecords<Integer> numbers(OnMalformed policy) {
    return new SystemRecords<>(
        "numbers", policy, event -> Optional.of(Integer.valueOf(event.data().toStringUtf8())));
  }

  private NewEvent record(String key, Object data) {
    return strict
        .event("Set")
        .setKey(key)
        .setData(ByteString.copyFromUtf8(data.toString()))
        .build();
  }

  private AppendOutcome write(long version, List<NewEvent> events) {
    return raft.replicate(
            CommandFactory.append(strict.fenced(version, events), Instant.EPOCH).build())
        .join()
        .get(0);
  }

  @Test
  void allReadsEveryPageAndGetOnlyTheExactKey() {
    List<Integer> numbers = IntStream.range(1_000, 3_500).boxed().toList();
    write(0, numbers.stream().map(number -> record("k" + number, number)).toList());

    assertThat(strict.all(log, "k")).isEqualTo(numbers);
    assertThat(strict.get(log, "k2000")).hasValue(2_000);
    assertThat(strict.get(log, "k200")).isEmpty();
    assertThat(strict.firstAfter(log, 7)).hasValue(1_007);
    assertThat(strict.last(log)).hasValue(3_499);
  }

  @Test
  void malformedRecordIsSkippedOrFailsByPolicy() {
    write(0, List.of(record("a", 1), record("b", "two"), record("c", 3)));

    assertThat(lenient.all(log, "")).containsExactly(1, 3);
    assertThatThrownBy(() -> strict.get(log, "b"))
        .hasMessage("malformed record in numbers at position 2");
  }

  @Test
  void writeOnAnOldVersionIsFenced() {
    write(0, List.of(record("a", 1)));

    assertThat(write(0, List.of(record("a", 2)))).isNotInstanceOf(AppendOutcome.Appended.class);
    assertThat(strict.get(log, "a")).hasValue(1);
  }

  @Test
  void followedViewIsRebuiltOnlyAfterAWrite() {
    Supplier<List<Integer>> view = strict.follow(log, Stream::toList);
    write(0, List.of(record("a", 1), record("b", 2)));
    List<Integer> first = view.get();
    assertThat(view.get()).isSameAs(first).containsExactly(1, 2);

    write(2, List.of(strict.event("Removed").setKey("a").setTombstone(true).build()));

    assertThat(view.get()).containsExactly(2);
    assertThat(strict.get(log, "a")).isEmpty();
  }
}
