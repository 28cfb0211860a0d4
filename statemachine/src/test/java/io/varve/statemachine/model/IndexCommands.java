package io.varve.statemachine.model;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.ChangeIndexes;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.FieldMatch;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.IndexDefinition;
import io.varve.proto.v1.IndexField;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.FieldFilters;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;

/** Generates changes of indexes, and gives planned appends values and scopes on fields. */
final class IndexCommands {
  static final List<String> NAMES = List.of("a", "b");
  static final List<String> VALUES = List.of("a", "A", "7", "é".repeat(256));

  private static final List<String> JSON_VALUES =
      List.of(
          "\"a\"",
          "\"A\"",
          "7",
          "\"7\"",
          "7.0",
          "[\"a\",\"A\",7,\"a\"]",
          "[7,true]",
          "null",
          "7.5",
          "not JSON",
          "\"" + "é".repeat(256) + "\"",
          "\"" + "é".repeat(257) + "\"");

  private final Random random;

  IndexCommands(Random random) {
    this.random = random;
  }

  static Command command(ChangeIndexes.Builder change, int maxEvents) {
    change.setMaxEvents(maxEvents).getStampedBuilder().setSaltSeed(Planner.id(7));
    return Command.newBuilder().setFormat(7).setChangeIndexes(change).build();
  }

  static FilterItem.Builder field(String index, String value) {
    return FilterItem.newBuilder()
        .addFields(FieldMatch.newBuilder().setIndex(index).setValue(value));
  }

  Command next(LogModel state) {
    ChangeIndexes.Builder change = ChangeIndexes.newBuilder();
    change.getStampedBuilder().setRecordedMicros(state.recordedMicros() + random.nextInt(-1, 2));
    switch (random.nextInt(10)) {
      case 0 -> change.setDrop(pick(NAMES));
      case 1, 2, 3, 4 -> change.setCreate(definition());
      default -> {}
    }
    return command(change, random.nextInt(1, random.nextInt(3) == 0 ? 200 : 8));
  }

  private IndexDefinition.Builder definition() {
    IndexDefinition.Builder index =
        IndexDefinition.newBuilder().setName(pick(NAMES)).setIgnoreCase(random.nextBoolean());
    for (int i = random.nextInt(1, 3); i > 0; i--) {
      IndexField.Builder field =
          index
              .addFieldsBuilder()
              .addAllTypes(pick(List.of(List.<String>of(), List.of("a"), List.of("b", "c"))));
      switch (random.nextInt(5)) {
        case 0 -> field.setId(true);
        case 1 -> field.setMetadata("/v");
        case 2 -> field.setData("/v/0");
        default -> field.setData("/v");
      }
    }
    return index;
  }

  Plan.Appends withFields(Plan.Appends entry) {
    return withValues(entry, filter -> FieldFilters.wrap(withFields(filter)));
  }

  Plan.Appends withValues(Plan.Appends entry, UnaryOperator<Filter> scopes) {
    return new Plan.Appends(
        entry.clockStep(),
        entry.newLeader(),
        entry.appends().stream()
            .map(append ->
                new Plan.AppendPlan(
                    append.id(),
                    append.events().stream()
                        .map(event -> withValues(event.toBuilder()).build())
                        .toList(),
                    append.conditions().stream()
                        .map(one ->
                            one instanceof Plan.ScopePlan scope
                                ? new Plan.ScopePlan(
                                    scopes.apply(scope.filter()), scope.base(), scope.offset())
                                : one)
                        .toList(),
                    append.defect()))
            .toList());
  }

  /** Adds fields to the first items, some of which lose their other labels. */
  Filter withFields(Filter filter) {
    Filter.Builder changed = filter.toBuilder();
    for (FilterItem.Builder item : changed.getAnyOfBuilderList()) {
      if (random.nextBoolean()) {
        item.clear();
      }
      do {
        item.addFieldsBuilder().setIndex(pick(NAMES)).setValue(pick(VALUES));
      } while (random.nextInt(5) == 0);
      if (random.nextBoolean()) {
        break;
      }
    }
    return changed.build();
  }

  NewEvent.Builder withValues(NewEvent.Builder event) {
    event.addAllTags(pick(List.of(List.of(), List.of(), List.of("x:1"), List.of("x:2", "y:1:2"))));
    return event.setData(json()).setMetadata(json()).setId(pick(List.of("", "a", "A", "7")));
  }

  private ByteString json() {
    return ByteString.copyFromUtf8(
        random.nextInt(8) == 0 ? "" : "{\"v\":" + pick(JSON_VALUES) + "}");
  }

  <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
