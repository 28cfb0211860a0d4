package io.varve.client.internal.append;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.AppendId;
import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.ConcurrencyScope;
import io.varve.client.Condition;
import io.varve.client.DeadlineExceededException;
import io.varve.client.EventsPage;
import io.varve.client.ExpectedVersion;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.InvalidArgumentException;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.ScopeTooWideException;
import io.varve.client.internal.read.MergedPage;
import io.varve.client.internal.read.ScopeScanCache;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests scopes that exceed a node's limits against a model without limits. */
@Tag("integration")
class CheckedAppendTest {

  private static final NewEvent EVENT = NewEvent.builder("new", "New").tags("a", "b").build();

  private final PlainLog log = new PlainLog();
  private final ScopeScanCache scanCache = new ScopeScanCache();

  private static Filter tags(String... tags) {
    return Filter.tags(tags);
  }

  /** Returns a filter with this many items, none of which matches an event. */
  private static Filter wide(int items) {
    return new Filter(
        IntStream.range(0, items)
            .mapToObj(i -> FilterItem.builder().types("none" + i).build())
            .toList());
  }

  private CheckedAppend append(AppendRequest request) {
    return append(request, log::append, options -> read(options));
  }

  private CheckedAppend append(
      AppendRequest request,
      Function<AppendOp, AppendOp> append,
      Function<ReadOptions, CompletableFuture<EventsPage>> read) {
    return new CheckedAppend(
        request, System.nanoTime() + TimeUnit.MINUTES.toNanos(1), append, read, scanCache);
  }

  private CompletableFuture<EventsPage> read(ReadOptions options) {
    return read(log, options);
  }

  private static CompletableFuture<EventsPage> read(PlainLog log, ReadOptions options) {
    return MergedPage.read(
        options,
        CompletableFuture.completedFuture(log.head()),
        (part, head) -> CompletableFuture.completedFuture(log.readNarrow(part, head)));
  }

  // ---- comparison with the model ----

  /**
   * Despite concurrent commits, the result must equal the model's for the original conditions at
   * the time of the last attempt.
   */
  @Test
  void resultMatchesUnlimitedModelUnderConcurrentWrites() {
    checkAgainstModel(1);
  }

  @Tag("extended")
  @ParameterizedTest
  @ValueSource(longs = {2, 3, 4})
  void resultMatchesUnlimitedModelUnderConcurrentWritesOnRemainingSeeds(long seed) {
    checkAgainstModel(seed);
  }

  private void checkAgainstModel(long seed) {
    int conflicts = 0;
    int scanned = 0;
    for (int run = 0; run < 500; run++) {
      Random random = new Random(seed * 1_000 + run);
      PlainLog plain = new PlainLog();
      plain.maxSteps = 100L + random.nextInt(100);
      addRandomEvents(plain, random, random.nextInt(200));
      ScopeScanCache remembered = new ScopeScanCache();
      List<Condition> conditions = conditions(plain, random);
      for (int append = 0; append < 3; append++) {
        List<AppendResult> wanted = new ArrayList<>();
        int[] reads = new int[1];
        CheckedAppend answer =
            new CheckedAppend(
                AppendRequest.builder()
                    .event(NewEvent.builder("new", "New").build())
                    .conditions(conditions)
                    .build(),
                System.nanoTime() + TimeUnit.MINUTES.toNanos(1),
                op -> {
                  addRandomEvents(plain, random, random.nextInt(4) / 3);
                  wanted.add(plain.decide(conditions));
                  return plain.append(op);
                },
                options -> {
                  addRandomEvents(plain, random, random.nextInt(4) / 3);
                  reads[0]++;
                  return read(plain, options);
                },
                remembered);

        AppendResult result = answer.join();
        AppendResult expected = wanted.get(wanted.size() - 1);
        if (expected instanceof AppendResult.Conflict) {
          conflicts++;
          assertThat(result).as("run %s", run).isEqualTo(expected);
        } else {
          assertThat(result).as("run %s", run).isInstanceOf(AppendResult.Appended.class);
          assertThat(((AppendResult.Appended) result).lastPosition()).isEqualTo(plain.head());
        }
        scanned += reads[0] > 0 ? 1 : 0;
        addRandomEvents(plain, random, random.nextInt(100));
      }
    }
    assertThat(conflicts).isBetween(300, 1_200);
    assertThat(scanned).isBetween(300, 1_200);
  }

  private static void addRandomEvents(PlainLog log, Random random, int events) {
    for (int i = 0; i < events; i++) {
      List<String> tags = new ArrayList<>();
      for (String tag : List.of("a", "b")) {
        if (random.nextInt(12) == 0) {
          tags.add(tag);
        }
      }
      log.add("s" + random.nextInt(3), "T" + random.nextInt(200), tags);
    }
  }

  private static List<Condition> conditions(PlainLog log, Random random) {
    List<Condition> conditions = new ArrayList<>();
    for (int i = random.nextInt(3); i >= 0; i--) {
      long after = random.nextBoolean() ? 0 : random.nextInt((int) log.head() + 1);
      conditions.add(
          switch (random.nextInt(4)) {
            case 0 -> ExpectedVersion.exactly("s" + random.nextInt(4), 0);
            case 1 -> new ConcurrencyScope(tags("a", "b"), after);
            case 2 -> new ConcurrencyScope(types(random, 17 + random.nextInt(40)), after);
            default -> new ConcurrencyScope(types(random, 1 + random.nextInt(3)), after);
          });
    }
    conditions.add(new ConcurrencyScope(types(random, 1), 0));
    return conditions;
  }

  private static Filter types(Random random, int items) {
    return new Filter(
        IntStream.range(0, items)
            .mapToObj(i -> FilterItem.builder().types("T" + random.nextInt(5_000)).build())
            .toList());
  }

  // ---- individual cases ----

  /** Only the position identifies which index of this name the caller has read. */
  @Test
  void scopeWithFieldsIsAdvancedOnlyFromTheStartAndNotCached() {
    Filter filter = Filter.anyOf(FilterItem.builder().types("none").field("coupon", "a").build());
    log.maxSteps = 10;
    addRandomEvents(log, new Random(1), 50);

    assertThat(append(AppendRequest.builder().event(EVENT).scope(filter, 0).build()).join())
        .isInstanceOf(AppendResult.Appended.class);
    assertThat(scanCache.after(ConcurrencyScope.never(filter))).isZero();
    assertThatThrownBy(append(AppendRequest.builder().event(EVENT).scope(filter, 1).build())::join)
        .hasCauseInstanceOf(ScopeTooWideException.class);
  }

  @Test
  void wideScopeCommitsInSingleRequest() {
    List<Integer> sent = new ArrayList<>();
    AppendRequest request = AppendRequest.builder().event(EVENT).scope(wide(1_024), 0).build();

    AppendResult result =
        append(
                request,
                op -> {
                  sent.add(op.size());
                  return log.append(op);
                },
                this::read)
            .join();

    assertThat(result).isInstanceOf(AppendResult.Appended.class);
    assertThat(sent).hasSize(1);
  }

  @Test
  void tooManyConditionsAreRejectedWithCountAndLimit() {
    assertThatThrownBy(
            append(
                    AppendRequest.builder()
                        .event(EVENT)
                        .expectVersion("s", 0)
                        .scope(wide(1_024), 0)
                        .build())
                ::join)
        .cause()
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessage(
            "append.conditions: 65 conditions, at most 64 are allowed; a filter counts once for"
                + " every 16 of its items");
    assertThat(log.events).isEmpty();
  }

  @Test
  void conditionLimitIsLeftToServer() {
    log.maxConditions = 200;
    assertThat(append(AppendRequest.builder().event(EVENT).scope(wide(3_000), 0).build()).join())
        .isInstanceOf(AppendResult.Appended.class);
  }

  @Test
  void errorPathsReferToOriginalConditions() {
    SentConditions sent =
        SentConditions.inParts(
            List.of(
                ExpectedVersion.exactly("s", 1),
                new ConcurrencyScope(wide(40), 7),
                new ConcurrencyScope(wide(1), 9)));

    assertThat(sent.sent()).hasSize(5);
    String item = ".concurrency_scope.filter.any_of[3].types[0]";
    assertThat(
            sent.refused(
                new InvalidArgumentException(
                    "append.conditions[2]" + item + ": too long", "append.conditions[2]" + item)))
        .isInstanceOf(InvalidArgumentException.class)
        .hasMessage("append.conditions[1].concurrency_scope.filter.any_of[19].types[0]: too long")
        .hasFieldOrPropertyWithValue(
            "field", "append.conditions[1].concurrency_scope.filter.any_of[19].types[0]");
    assertThat(
            sent.refused(
                new ScopeTooWideException("wide", "append.conditions[4].concurrency_scope")))
        .hasFieldOrPropertyWithValue("field", "append.conditions[2].concurrency_scope");
  }

  /** Two processes send the same append with the same id, as after a restart. */
  @Test
  void duplicateAppendDoesNotConflictWithItself() {
    log.maxSteps = 10;
    for (int i = 0; i < 30; i++) {
      log.add("s", "T", List.of(i % 2 == 0 ? "a" : "b"));
    }
    AppendRequest request =
        AppendRequest.builder()
            .event(EVENT)
            .scope(tags("a", "b"), 0)
            .appendId(new AppendId(new UUID(1, 2), 0))
            .build();

    CheckedAppend second =
        append(
            request,
            log::append,
            options -> {
              if (log.head() == 30) {
                append(request).join();
              }
              return read(options);
            });

    assertThat(second.join())
        .isEqualTo(
            log.append(
                    new AppendOp(
                        request.identity(),
                        AppendFrame.encodeBody(
                            AppendRequest.builder().event(EVENT).build(), true, List.of()),
                        0))
                .join());
    assertThat(log.head()).isEqualTo(31);
  }

  /** Repeated appends with the same scope need only one scan. */
  @Test
  void scannedRangeIsCachedUntilLogIsRolledBack() {
    log.maxSteps = 20;
    for (int i = 0; i < 30; i++) {
      log.add("s", "T", List.of(i % 2 == 0 ? "a" : "b"));
    }
    int[] calls = new int[2];
    for (int i = 0; i < 10; i++) {
      AppendResult result =
          append(
                  AppendRequest.builder()
                      .event(NewEvent.builder("s", "T").build())
                      .scope(tags("a", "b"), 0)
                      .build(),
                  op -> {
                    calls[0]++;
                    return log.append(op);
                  },
                  options -> {
                    calls[1]++;
                    return read(options);
                  })
              .join();
      assertThat(result).isInstanceOf(AppendResult.Appended.class);
    }
    assertThat(calls).containsExactly(11, 1);

    log.clear(); // a rollback that keeps the log identity
    assertThat(append(AppendRequest.builder().event(EVENT).scope(tags("a", "b"), 0).build()).join())
        .isInstanceOf(AppendResult.Appended.class);
    assertThat(append(AppendRequest.builder().event(EVENT).scope(tags("a", "b"), 0).build()).join())
        .isInstanceOf(AppendResult.Conflict.class);
  }

  @Test
  void failsAsScopeTooWideAfterThreeScans() {
    log.maxSteps = -1;
    int[] reads = new int[1];
    CheckedAppend answer =
        append(
            AppendRequest.builder().event(EVENT).scope(tags("a"), 0).build(),
            log::append,
            options -> {
              reads[0]++;
              return read(options);
            });

    assertThatThrownBy(answer::join).cause().isInstanceOf(ScopeTooWideException.class);
    assertThat(reads[0]).isEqualTo(3);
  }

  @Test
  void scanFailureIsIncludedInScopeTooWideError() {
    log.maxSteps = -1;
    CheckedAppend answer =
        append(
            AppendRequest.builder().event(EVENT).scope(tags("a"), 0).build(),
            log::append,
            options ->
                CompletableFuture.failedFuture(new DeadlineExceededException("not in time", null)));

    assertThatThrownBy(answer::join)
        .cause()
        .isInstanceOf(ScopeTooWideException.class)
        .hasMessageContaining("too many steps")
        .hasMessageContaining("not in time");
  }

  // ---- reading ----

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void mergedPagesOfWideFilterMatchModel(long seed) {
    Random random = new Random(seed);
    addRandomEvents(log, random, 300);
    for (int run = 0; run < 200; run++) {
      ReadOptions.Builder options =
          ReadOptions.builder()
              .filter(types(random, 17 + random.nextInt(200)))
              .limit(1 + random.nextInt(30));
      if (random.nextBoolean()) {
        options.backward();
      }
      if (random.nextBoolean()) {
        options.fromPosition(random.nextInt(320));
      }
      long head = random.nextInt(301);
      Optional<ReadOptions> next = Optional.of(options.build());
      while (next.isPresent()) {
        ReadOptions page = next.get();
        EventsPage merged =
            MergedPage.read(
                    page,
                    CompletableFuture.completedFuture(head),
                    (part, at) -> CompletableFuture.completedFuture(log.readNarrow(part, at)))
                .join();
        assertThat(merged).isEqualTo(log.read(page, head));
        next = merged.next();
      }
    }
  }
}
