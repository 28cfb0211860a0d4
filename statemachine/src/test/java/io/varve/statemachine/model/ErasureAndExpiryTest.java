package io.varve.statemachine.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Activation;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.replicated.v1.Stretch;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.Rule;
import io.varve.statemachine.AppendOutcome;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.LogReader.Direction;
import io.varve.statemachine.Notice;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.TimerSlot;
import io.varve.statemachine.TimerState;
import io.varve.statemachine.audit.StoreAudit;
import io.varve.statemachine.condition.FilterMatcher;
import io.varve.statemachine.core.StoreCore;
import io.varve.statemachine.expiry.ExpiryPass;
import io.varve.statemachine.expiry.RelatedRecords;
import io.varve.statemachine.store.restore.RestoreException;
import io.varve.statemachine.store.restore.RestorePoint;
import io.varve.statemachine.store.restore.RestoredStore;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.LongStream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.GenerationMode;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.RandomGenerator;
import net.jqwik.api.ShrinkingMode;

/**
 * Erasures, expiry and timers among appends, retries, pushes and scopes: the core does what the
 * model does.
 */
class ErasureAndExpiryTest {
  /**
   * The model, a replica that is left in peace, and one that forgets, restarts and goes back to
   * snapshots.
   */
  private static final class World implements AutoCloseable {
    final Scratch scratch = new Scratch();
    final LogModel model;
    final LogReader expected;
    final CoreReplica calm = new CoreReplica(scratch, CoreReplica.SMALL);
    final CoreReplica shaken;
    final List<ByteString> raftLog = new ArrayList<>();
    final Random random;

    World(long seed) {
      this(seed, new LogModel());
    }

    World(long seed, LogModel model) {
      this.model = model;
      expected = new ModelReader(model);
      random = new Random(seed);
      shaken =
          new CoreReplica(
              scratch,
              CoreReplica.SMALL.withNameCacheBytes(1).withFlushOnClose(random.nextBoolean()));
    }

    void apply(Command command) {
      raftLog.add(command.toByteString());
      int index = raftLog.size() - 1;
      List<AppendOutcome> outcomes = calm.apply(1, index, raftLog.get(index));
      assertThat(Comparison.normalized(outcomes))
          .as("outcomes")
          .isEqualTo(Comparison.normalized(model.apply(command)));
      assertThat(shaken.apply(1, index, raftLog.get(index))).isEqualTo(outcomes);
      switch (random.nextInt(40)) {
        case 0 -> shaken.restart();
        case 1 -> shaken.kill();
        case 2, 3 -> shaken.takeSnapshot();
        default -> {}
      }
      for (int next = (int) shaken.appliedIndex() + 1; next <= index; next++) {
        shaken.apply(1, next, raftLog.get(next));
      }
    }

    /**
     * The first entries are from before format level 4. Half of the histories go on to have timers.
     */
    void live(Plan plan) {
      Planner planner = new Planner();
      apply(Planner.founding(plan).toBuilder().setFormat(random.nextInt(1, 4)).build());
      int early = random.nextInt(4);
      int level = random.nextBoolean() ? 4 : 6;
      TimerCommands timers = new TimerCommands(random);
      for (Plan.Entry entry : plan.entries()) {
        if (early-- == 0) {
          apply(
              Command.newBuilder()
                  .setFormat(level)
                  .setActivation(Activation.getDefaultInstance())
                  .build());
        }
        if (entry instanceof Plan.Appends) {
          apply(planner.command(entry, model).orElseThrow());
        }
        if (early < 0 && level == 6) {
          apply(timers.next(model));
        }
        if (early < 0 && model.head() > 0) {
          letGo();
        }
        requireSameTimers(expected, shaken.reader());
      }
    }

    private void letGo() {
      List<Long> some =
          random
              .longs(random.nextInt(1, 6), 1, model.head() + 1)
              .sorted()
              .distinct()
              .boxed()
              .toList();
      switch (random.nextInt(6)) {
        case 0 ->
            apply(
                Planner.erase(
                    calm.reader(),
                    RelatedRecords.of(calm.reader(), some).positions(),
                    model.recordedMicros() + 1));
        case 1 -> {
          // A notice never goes before what it names, nor an event before its key's older ones.
          // Timer records expire only by a rule.
          List<Long> events =
              some.stream()
                  .filter(this::isOldestOfKey)
                  .filter(at -> Notice.positions(model.events().get((int) (at - 1))).isEmpty())
                  .filter(
                      at ->
                          !model
                              .events()
                              .get((int) (at - 1))
                              .source()
                              .startsWith(ModelTimers.SOURCES))
                  .toList();
          Command first =
              Planner.expire(
                  calm.reader().stretches(events.subList(0, events.size() / 2), Long.MAX_VALUE));
          Command overlapping = Planner.expire(calm.reader().stretches(events, Long.MAX_VALUE));
          apply(first);
          apply(overlapping);
        }
        case 2 -> follow(rule(""), rule("b"));
        default -> {}
      }
    }

    private Rule rule(String prefix) {
      Rule.Builder rule =
          Rule.newBuilder()
              .setPrefix(prefix)
              .setMaxCount(random.nextInt(8))
              .setNewestPerKey(random.nextBoolean());
      if (random.nextInt(4) == 0) {
        rule.getMaxAgeBuilder().setSeconds(60).setNanos(random.nextInt(8) * 1_000);
      }
      return rule.build();
    }

    private void follow(Rule general, Rule ofB) {
      long ripe = model.recordedMicros() - random.nextInt(3);
      Instant now = Instant.EPOCH.plus(ripe, ChronoUnit.MICROS).plusSeconds(60);
      List<Long> due =
          model.events().stream()
              .filter(event -> isDue(event, event.source().startsWith("b") ? ofB : general, ripe))
              .map(StoredEvent::position)
              .toList();
      List<Rule> rules = List.of(general, ofB);
      assertThat(new ExpiryPass(calm.reader(), rules, now, () -> {}).count(""))
          .isEqualTo(due.size());
      List<Long> removed = new ArrayList<>();
      ExpiryPass pass = new ExpiryPass(calm.reader(), rules, now, () -> {});
      for (List<Stretch> next = pass.next(); !next.isEmpty(); next = pass.next()) {
        next.forEach(
            one -> LongStream.rangeClosed(one.getFirst(), one.getLast()).forEach(removed::add));
        apply(Planner.expire(next));
      }
      assertThat(removed).isEqualTo(due);
    }

    private boolean isOldestOfKey(long position) {
      StoredEvent event = model.events().get((int) (position - 1));
      return event.key().isEmpty()
          || model.events().stream()
              .limit(position - 1)
              .filter(older -> !model.hasExpired(older.position()))
              .noneMatch(
                  older ->
                      older.source().equals(event.source()) && older.key().equals(event.key()));
    }

    /** The record that finished a timer; any other event itself. */
    private StoredEvent endOf(StoredEvent event) {
      return model.events().stream()
          .filter(
              later ->
                  event.type().equals(ModelTimers.SET)
                      && later.position() > event.position()
                      && later.source().equals(event.source())
                      && later.key().equals(event.key()))
          .findFirst()
          .orElse(event);
    }

    private boolean isDue(StoredEvent event, Rule rule, long ripe) {
      return !model.hasExpired(event.position())
          && event.recordedMicros() <= ripe
          && model.pendingTimers().stream()
              .noneMatch(timer -> timer.slot().position() == event.position())
          && ((rule.getMaxCount() > 0
                  && event.version() <= model.version(event.source()) - rule.getMaxCount())
              || (rule.hasMaxAge()
                  && endOf(event).recordedMicros()
                      <= ripe
                          - (rule.getMaxAge().getSeconds() - 60) * 1_000_000
                          - rule.getMaxAge().getNanos() / 1_000)
              || (rule.getNewestPerKey()
                  && expected.newestOfKey(event.source(), event.key()) > event.position()));
    }

    @Override
    public void close() {
      calm.close();
      shaken.close();
      scratch.close();
    }
  }

  @Property(edgeCases = EdgeCasesMode.NONE, shrinking = ShrinkingMode.OFF)
  void replicasAnswerAsTheModelAndStayEqual(@ForAll("histories") Plan plan, @ForAll long seed) {
    try (World world = new World(seed)) {
      world.live(plan);
      for (LogReader reader : List.of(world.calm.reader(), world.shaken.reader())) {
        assertThat(Reads.differences(Reads.all(world.expected), Reads.all(reader))).isEmpty();
        assertThat(reader.gone()).isEqualTo(world.expected.gone());
        for (long position = 0; position <= reader.head(); position++) {
          assertThat(reader.chainHash(position))
              .as("h(%d)", position)
              .isEqualTo(world.expected.chainHash(position));
        }
      }
      Reads.FILTERS.forEach(filter -> requireToldOfMissing(world, filter));
      assertThat(world.shaken.state(true)).isEqualTo(world.calm.state(true));
    }
  }

  private static void requireSameTimers(LogReader expected, LogReader actual) {
    List<TimerSlot> all = expected.timers("", TimerSlot.FIRST, Integer.MAX_VALUE);
    assertThat(actual.timerState().orElse(TimerState.NONE).pending())
        .as("pending timers")
        .isEqualTo(all.size());
    for (String source : List.of("", "a")) {
      for (TimerSlot after :
          List.of(TimerSlot.FIRST, all.isEmpty() ? TimerSlot.FIRST : all.get(0))) {
        assertThat(actual.timers(source, after, 3))
            .as("pending timers")
            .isEqualTo(expected.timers(source, after, 3));
      }
    }
  }

  @Property(generation = GenerationMode.EXHAUSTIVE, edgeCases = EdgeCasesMode.NONE)
  void seededTimerBugsAreFound(@ForAll TimerMutant bug) {
    RandomGenerator<Plan> plans = histories().generator(1000, false);
    Random random = new Random(20261229);
    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < 20; seed++) {
                try (World world = new World(seed, bug.model())) {
                  world.live(plans.next(random).value());
                }
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageFindingMatch("pending timers|outcomes");
  }

  /** The timers that were pending at a position, less those that have been erased or expired. */
  private static List<TimerSlot> pendingAt(World world, long position) {
    Map<List<String>, StoredEvent> newest = new HashMap<>();
    world.model.originals().stream()
        .filter(event -> event.position() <= position)
        .forEach(event -> newest.put(List.of(event.source(), event.key()), event));
    return newest.values().stream()
        .filter(
            record ->
                world.expected.event(record.position()) instanceof StoredEvent kept
                    && kept.type().equals(ModelTimers.SET))
        .map(record -> ModelTimers.Pending.of(record).slot())
        .sorted()
        .toList();
  }

  /** A reader of a filter hears of expired matches before it has passed the first, in order. */
  private static void requireToldOfMissing(World world, Filter filter) {
    FilterMatcher matcher = new FilterMatcher(filter);
    for (Direction direction : Direction.values()) {
      long sign = direction == Direction.FORWARD ? 1 : -1;
      long from = world.random.nextLong(1, world.model.head() + 2);
      OptionalLong firstLost =
          world.model.events().stream()
              .filter(event -> matcher.matches(event) && world.model.hasExpired(event.position()))
              .mapToLong(event -> sign * event.position())
              .filter(at -> at >= sign * from)
              .min();
      List<Long> met = new ArrayList<>();
      boolean told = false;
      try (EventCursor cursor = world.calm.reader().filter(filter, from, direction)) {
        for (Optional<StoredEvent> next = cursor.next(); next.isPresent(); next = cursor.next()) {
          told |= next.get().isMissing();
          met.add(sign * next.get().position());
          assertThat(told || sign * next.get().position() < firstLost.orElse(Long.MAX_VALUE))
              .isTrue();
        }
      }
      assertThat(met).isSorted().doesNotHaveDuplicates();
      assertThat(told || firstLost.isEmpty()).isTrue();
    }
  }

  @Property(edgeCases = EdgeCasesMode.NONE, shrinking = ShrinkingMode.OFF)
  void goingBackBringsNothingBackAndLeavesASoundStore(
      @ForAll("histories") Plan plan, @ForAll long seed) {
    try (World world = new World(seed)) {
      world.live(plan);
      long until =
          world.random.nextLong(
              Planner.CLOCK_START, Math.max(Planner.CLOCK_START, world.model.recordedMicros()) + 1);
      Path copy = world.calm.checkpoint();
      RestoredStore.RestoreResult taken;
      try {
        taken =
            RestoredStore.begin(
                    copy, CoreReplica.SMALL, RestorePoint.recordedBy(until), Planner.id(99))
                .get("default");
      } catch (RestoreException e) {
        assertThat(e).hasMessageContaining("that old");
        return;
      }
      List<Long> unnoticed =
          LongStream.rangeClosed(taken.position() + 1, taken.head())
              .mapToObj(world.expected::event)
              .filter(StoredEvent.class::isInstance)
              .flatMap(event -> Notice.positions(event.orThrow()).stream())
              .filter(
                  at -> at <= taken.position() && world.expected.event(at) instanceof StoredEvent)
              .toList();
      assertThat(unnoticed).allMatch(at -> at >= taken.firstUnnoticed());
      for (long position = 1; position <= taken.head(); position++) {
        if (world.expected.event(position) instanceof StoredEvent event) {
          assertThat(position <= taken.position())
              .as("position %d is kept", position)
              .isEqualTo(event.recordedMicros() <= until);
        }
      }
      assertThat(taken.chainHash()).isEqualTo(world.model.chainHash(taken.position()));
      assertThat(StoreAudit.run(copy).problems())
          .hasSameSizeAs(unnoticed)
          .allMatch(one -> one.contains("no notice names it"));
      try (StoreCore core = StoreCore.open(copy, CoreReplica.SMALL)) {
        for (long position = 1; position <= taken.position(); position++) {
          assertThat(core.reader().event(position)).isEqualTo(world.expected.event(position));
        }
        assertThat(core.reader().timers("", TimerSlot.FIRST, Integer.MAX_VALUE))
            .isEqualTo(pendingAt(world, taken.position()));
        if (!unnoticed.isEmpty()) {
          core.apply(
              1,
              0,
              Command.newBuilder()
                  .setFormat(4)
                  .setErase(Erase.newBuilder().addAllPositions(unnoticed).setAgain(true))
                  .build()
                  .toByteString());
        }
      }
      assertThat(StoreAudit.run(copy).problems()).isEmpty();
    }
  }

  @Provide
  Arbitrary<Plan> histories() {
    return Plans.plans(40, List.of(Plans.NO_STEP_LIMIT));
  }
}
