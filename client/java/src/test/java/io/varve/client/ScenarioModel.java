package io.varve.client;

import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Decision;
import io.varve.client.commands.Effect;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.commands.RejectedException;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.serialization.EventSerializationException;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.NewerEventException;
import java.util.function.Consumer;
import tools.jackson.databind.JsonNode;

/** The event types, aggregate and command that {@code client/scenarios/README.md} specifies. */
final class ScenarioModel {
  @EventType("Added")
  record AddedV1(long tens) {}

  @EventType(value = "Added", generation = 2, formerly = "Put")
  record Added(long amount) {}

  private static final EventTypes TYPES =
      EventTypes.builder()
          .upcast(AddedV1.class, Added.class, old -> new Added(10 * old.tens()))
          .build()
          .ignoring("T0");
  private static final Aggregate<Long> SUM =
      Aggregate.of(Added.class, () -> 0L, (sum, added) -> sum + added.amount());
  private static final EventSourceId SOURCE = EventSourceId.of("s");

  @Command
  record Spend(long amount) {
    Effect handle(Decision decision) {
      return decision.load(SUM, SOURCE) < amount
          ? Effect.reject("too little")
          : Effect.append(SOURCE, new Added(-amount));
    }
  }

  private final VarveClient client;
  private final Commands commands;

  ScenarioModel(VarveClient client) {
    this.client = client;
    this.commands = Commands.builder(client).eventTypes(TYPES).build();
  }

  /** Performs {@code load} or {@code spend}. */
  String perform(JsonNode call) {
    try {
      return call.has("amount")
          ? "appended " + commands.run(new Spend(call.get("amount").asLong())).position()
          : commands.load(SUM, SOURCE).toString();
    } catch (RejectedException e) {
      return "rejected";
    } catch (NewerEventException e) {
      return "NEWER_EVENT";
    } catch (EventSerializationException e) {
      return "UNREADABLE";
    }
  }

  GroupConsumer.Builder consumer(Consumer<String> report) {
    return GroupConsumer.builder(client, "g")
        .batchEvents(10)
        .eventTypes(TYPES)
        .deferUnknownTypes()
        .on(
            Added.class,
            (added, delivered) -> {
              if (delivered.event().source().equals("order")) {
                var _ = delivered.execute(commands, new Spend(added.amount()));
              } else {
                report.accept("added " + added.amount());
              }
            });
  }
}
