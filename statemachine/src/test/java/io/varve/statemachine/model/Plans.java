package io.varve.statemachine.model;

import static io.varve.statemachine.model.Generator.between;
import static io.varve.statemachine.model.Generator.just;
import static io.varve.statemachine.model.Generator.oneOf;
import static io.varve.statemachine.model.Generator.weighted;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.NewEvent;
import io.varve.statemachine.model.Plan.AfterBase;
import io.varve.statemachine.model.Plan.Again;
import io.varve.statemachine.model.Plan.AppendPlan;
import io.varve.statemachine.model.Plan.Appends;
import io.varve.statemachine.model.Plan.ConditionPlan;
import io.varve.statemachine.model.Plan.Defect;
import io.varve.statemachine.model.Plan.Entry;
import io.varve.statemachine.model.Plan.Expected;
import io.varve.statemachine.model.Plan.IdPlan;
import io.varve.statemachine.model.Plan.Known;
import io.varve.statemachine.model.Plan.KnownBase;
import io.varve.statemachine.model.Plan.LateFounding;
import io.varve.statemachine.model.Plan.Named;
import io.varve.statemachine.model.Plan.NoId;
import io.varve.statemachine.model.Plan.RaftsOwn;
import io.varve.statemachine.model.Plan.RunPlan;
import io.varve.statemachine.model.Plan.ScopePlan;
import io.varve.statemachine.model.Plan.VersionPlan;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Generates {@link Plan}s. The alphabets are tiny and the same for every kind of label, so that
 * collisions, conflicts, replays and mix-ups between kinds are frequent.
 */
final class Plans {

  /** A limit that no generated history reaches. */
  static final long NO_STEP_LIMIT = 1_000_000_000;

  /** What sources are drawn from. */
  static final List<String> SOURCES = List.of("a", "b", "c", "d");

  private static final List<String> LABELS = List.of("a", "b", "c");

  private Plans() {}

  /**
   * Histories of up to a number of entries.
   *
   * @param maxEntries how many at most
   * @param stepLimits what scope step limits are drawn from
   */
  static Generator<Plan> plans(int maxEntries, List<Long> stepLimits) {
    Generator<List<Entry>> tooEarly =
        rarely(entries().list(1, Math.max(1, maxEntries / 6)), List.of());
    Generator<List<Entry>> entries = entries().list(maxEntries / 3, maxEntries);
    return random ->
        new Plan(
            between(1, 20).next(random),
            oneOf(stepLimits).next(random),
            tooEarly.next(random),
            entries.next(random));
  }

  private static Generator<Entry> entries() {
    Generator<Integer> clockSteps = weighted(4, between(0, 3)).or(1, between(-5, -1));
    Generator<List<AppendPlan>> batches = appends().list(1, 4);
    Generator<Entry> appends =
        random ->
            new Appends(clockSteps.next(random), random.nextInt(8) == 0, batches.next(random));
    return weighted(20, appends)
        .or(1, between(1, 20).map(LateFounding::new))
        .or(2, just(new RaftsOwn()));
  }

  private static Generator<AppendPlan> appends() {
    Generator<IdPlan> ids = ids();
    Generator<List<NewEvent>> events =
        weighted(18, events().list(1, 3)).or(2, events().list(4, 7)).or(1, just(List.of()));
    Generator<List<ConditionPlan>> conditions =
        weighted(7, conditions().list(2, 4)).or(3, conditions().list(1, 1)).or(2, just(List.of()));
    Generator<Defect> defects =
        weighted(30, just(Defect.NONE)).or(1, oneOf(List.of(Defect.values())));
    return random ->
        new AppendPlan(
            ids.next(random), events.next(random), conditions.next(random), defects.next(random));
  }

  private static Generator<IdPlan> ids() {
    Generator<Known> known =
        weighted(6, near(KnownBase.HEAD, -8, 0))
            .or(6, near(KnownBase.EDGE, -1, 2))
            .or(2, near(KnownBase.HEAD, 1, 3))
            .or(1, near(KnownBase.HUGE, 0, 0));
    Generator<IdPlan> named =
        random -> new Named(random.nextInt(Planner.ID_NAMES), known.next(random));
    Generator<IdPlan> again =
        random -> new Again(random.nextInt(10), random.nextInt(4) == 0, random.nextInt(3) == 0);
    return weighted(4, named).or(5, just(new NoId())).or(6, again).or(7, runs());
  }

  private static Generator<IdPlan> runs() {
    Generator<Integer> back = weighted(3, just(0)).or(8, between(1, 5)).or(2, between(-2, -1));
    Generator<Integer> voids = weighted(4, just(0)).or(3, between(1, 10)).or(3, between(11, 31));
    Generator<Integer> altered = weighted(1, just(-1)).or(1, between(0, 2));
    return random ->
        new RunPlan(
            random.nextInt(Planner.BUFFERS),
            back.next(random),
            between(1, 5).next(random),
            voids.next(random),
            altered.next(random));
  }

  private static Generator<Known> near(KnownBase base, int from, int to) {
    return between(from, to).map(offset -> new Known(base, offset));
  }

  private static Generator<ConditionPlan> conditions() {
    Generator<Integer> offsets = rarely(between(-1, 1), 0);
    Generator<Expected> existences = oneOf(List.of(Expected.MUST_EXIST, Expected.MUST_NOT_EXIST));
    Generator<ConditionPlan> exact =
        random -> new VersionPlan(sources().next(random), Expected.EXACTLY, offsets.next(random));
    Generator<ConditionPlan> existence =
        random -> new VersionPlan(sources().next(random), existences.next(random), 0);
    return weighted(6, exact).or(2, existence).or(10, scopes());
  }

  private static Generator<ConditionPlan> scopes() {
    return weighted(2, scopesNear(AfterBase.ZERO, 0, 0))
        .or(4, scopesNear(AfterBase.NEWEST_MATCH, -1, 1))
        .or(6, scopesNear(AfterBase.HEAD, -5, 0))
        .or(2, scopesNear(AfterBase.MIDDLE, -2, 2))
        .or(1, scopesNear(AfterBase.HEAD, 1, 2))
        .or(1, scopesNear(AfterBase.HUGE, 0, 0));
  }

  private static Generator<ConditionPlan> scopesNear(AfterBase base, int from, int to) {
    Generator<Filter> filters = filters();
    return random -> new ScopePlan(filters.next(random), base, between(from, to).next(random));
  }

  /** Filters of one to three items that each name at least one label. */
  private static Generator<Filter> filters() {
    Generator<String> source = rarely(sources(), "");
    Generator<String> label = rarely(labels(), "");
    Generator<List<String>> labels = rarely(labels().list(1, 3), List.of());
    Generator<FilterItem> item =
        random -> {
          FilterItem any =
              FilterItem.newBuilder()
                  .setSource(source.next(random))
                  .setSourceType(label.next(random))
                  .setStreamType(label.next(random))
                  .setStreamId(label.next(random))
                  .addAllTypes(labels.next(random))
                  .addAllTags(labels.next(random))
                  .build();
          return any.equals(FilterItem.getDefaultInstance())
              ? any.toBuilder().addTags("a").build()
              : any;
        };
    return weighted(3, item.list(1, 1))
        .or(2, item.list(2, 3))
        .map(items -> Filter.newBuilder().addAllAnyOf(items).build());
  }

  private static <T> Generator<T> rarely(Generator<T> set, T unset) {
    return weighted(3, just(unset)).or(1, set);
  }

  private static Generator<String> sources() {
    return oneOf(SOURCES);
  }

  private static Generator<String> labels() {
    return oneOf(LABELS);
  }

  private static List<String> distinctTags(Random random) {
    List<String> tags = new ArrayList<>(LABELS);
    Collections.shuffle(tags, random);
    return tags.subList(0, random.nextInt(tags.size() + 1));
  }

  private static Generator<NewEvent> events() {
    Generator<String> label = weighted(1, just("")).or(2, labels());
    Generator<NewEvent> labelled =
        random ->
            NewEvent.newBuilder()
                .setSource(sources().next(random))
                .setType(labels().next(random))
                .setSourceType(label.next(random))
                .setStreamType(label.next(random))
                .setStreamId(label.next(random))
                .addAllTags(distinctTags(random))
                .build();
    Generator<String> key = rarely(labels(), "");
    // Favours small values, so that most events have data and few optional fields.
    Generator<Integer> content =
        weighted(1, between(0, 6)).or(1, between(7, 20)).or(1, between(21, 63));
    return random -> withContent(labelled.next(random), key.next(random), content.next(random));
  }

  /** Adds the fields that conditions ignore, but reads must return and digests must cover. */
  private static NewEvent withContent(NewEvent event, String key, int content) {
    NewEvent.Builder filled = event.toBuilder().setKey(key);
    filled.setTombstone(!key.isEmpty() && (content & 3) == 3);
    filled.setData(ByteString.copyFromUtf8("{\"n\":" + (content & 3) + "}"));
    if ((content & 4) != 0) {
      filled.setContentType("application/json");
    }
    if ((content & 8) != 0) {
      filled.setMetadata(ByteString.copyFromUtf8("{}"));
    }
    if ((content & 16) != 0) {
      filled.setOccurred(Timestamp.newBuilder().setSeconds(-3).setNanos(content));
    }
    if ((content & 32) != 0) {
      filled.setId("e" + (content & 1)).clearData();
    }
    return filled.build();
  }
}
