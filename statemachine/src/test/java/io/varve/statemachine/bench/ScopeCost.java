package io.varve.statemachine.bench;

import com.google.protobuf.ByteString;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.ConcurrencyScope;
import io.varve.proto.v1.Condition;
import io.varve.proto.v1.ExpectedVersion;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.AppendOutcome.Appended;
import io.varve.statemachine.AppendOutcome.Refusal;
import io.varve.statemachine.AppendOutcome.Refused;
import io.varve.statemachine.store.compaction.StoreRewriter;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures applying a single-append entry, by kind of condition. {@link ScopeCostBench} runs it and
 * checks the thresholds.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class ScopeCost {

  /** The append's condition. */
  public enum Asks {
    /** The current version of its source. */
    EXPECTED_VERSION,
    /** A scope on three labels, starting shortly before the head. */
    NEAR_THE_HEAD,
    /** A scope on a rare and a frequent label, starting 100,000 positions before the head. */
    RARE_SINCE_100_000,
    /** A scope over the whole log, on two frequent labels that never occur together. */
    TWO_BUSY_LABELS
  }

  /** The distance that counts as near: how far the head may move during a decision. */
  private static final int NEAR = 20;

  /** How many events are stored before measuring begins. */
  @Param({"200000", "1000000"})
  public int stored;

  /** The measured append's condition. */
  @Param public Asks asks;

  /** Whether the store is compacted to one sorted run first. */
  @Param("false")
  public boolean compacted;

  private StoredLog log;

  private ByteString entry = ByteString.EMPTY;

  /** Fills the log. */
  @Setup(Level.Trial)
  public void fill() {
    log = new StoredLog(stored);
    if (compacted) {
      // Closing writes the index tails.
      log.reopen();
      try (StoreRewriter store = log.core().rewriting()) {
        store.everything();
      }
    }
  }

  /** Builds the next append from the log's current state. */
  @Setup(Level.Invocation)
  public void prepare() {
    long next = log.head() + 1;
    entry =
        log.entry(
            StoredLog.withId(
                next,
                Append.newBuilder()
                    .addEvents(StoredLog.event(next))
                    .addConditions(condition(next))));
  }

  private Condition condition(long next) {
    return switch (asks) {
      case EXPECTED_VERSION ->
          Condition.newBuilder()
              .setExpectedVersion(
                  ExpectedVersion.newBuilder()
                      .setSource(StoredLog.source(next))
                      .setExactly(log.core().reader().version(StoredLog.source(next))))
              .build();
      case NEAR_THE_HEAD ->
          scope(
              next - 1 - NEAR,
              FilterItem.newBuilder()
                  .setSourceType("Customer")
                  .addTypes("PaymentProcessed")
                  .addTags("order:" + next % StoredLog.SOURCES));
      case RARE_SINCE_100_000 ->
          scope(
              next - 1 - 100_000,
              FilterItem.newBuilder().setStreamType("Rare").addTags("parity:1"));
      case TWO_BUSY_LABELS ->
          scope(0, FilterItem.newBuilder().addTags("parity:0").addTags("parity:1"));
    };
  }

  private static Condition scope(long after, FilterItem.Builder item) {
    return Condition.newBuilder()
        .setConcurrencyScope(
            ConcurrencyScope.newBuilder()
                .setFilter(Filter.newBuilder().addAnyOf(item))
                .setAfter(after))
        .build();
  }

  /** Applies the entry. */
  @Benchmark
  public AppendOutcome apply() {
    List<AppendOutcome> outcomes = log.apply(entry);
    AppendOutcome outcome = outcomes.get(0);
    boolean expected =
        asks == Asks.TWO_BUSY_LABELS
            ? outcome instanceof Refused refused && refused.refusal() == Refusal.SCOPE_TOO_WIDE
            : outcome instanceof Appended;
    if (!expected) {
      throw new IllegalStateException(outcome.toString());
    }
    return outcome;
  }

  /** Deletes the log. */
  @TearDown(Level.Trial)
  public void delete() {
    log.close();
  }
}
