package io.varve.client;

import io.varve.client.aggregates.Aggregate;
import io.varve.client.commands.Command;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Decision;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Key;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.projections.MemoryCheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.serialization.DecodedEvent;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** The program of {@link PlainProgramTest}. Its arguments are the target and a scenario. */
final class PlainProgram {
  @EventType
  record Moved(long version) {}

  private static final Aggregate<Integer> MOVES =
      Aggregate.of(Moved.class, () -> 0, (count, event) -> count + 1);

  @Command
  record WithoutKey(String account) {
    Moved handle(Decision decision) {
      return new Moved(decision.version(EventSourceId.of(account)));
    }
  }

  @Command
  record WithKey(@Key String account) {
    Moved handle(Decision decision) {
      return new WithoutKey(account).handle(decision);
    }
  }

  @Command(createsSource = true)
  record Creating(String account) {
    Moved handle(Decision decision) {
      return new WithoutKey(account).handle(decision);
    }
  }

  @Command
  record WithoutReads() {
    Moved handle() {
      return new Moved(0);
    }
  }

  @Command
  record Overtaken(@Key String account, VarveClient rival) {
    Moved handle(Decision decision) {
      Moved moved = new WithoutKey(account).handle(decision);
      rival.append(NewEvent.builder(account, "Noted").build()).orThrow();
      return moved;
    }
  }

  @Command
  record WithoutPrefix(@Key String id) {
    Moved handle(Decision decision) {
      return new WithoutKey("account/" + id).handle(decision);
    }
  }

  @Command
  record OrderingStock(EventSourceId order, String sku) {
    Moved handle(Decision decision) {
      return new WithoutKey(sku).handle(decision);
    }
  }

  sealed interface PersonEvent {}

  @EventType("Renamed")
  record RenamedV1(String name) implements PersonEvent {}

  @EventType(value = "Renamed", generation = 2)
  record Renamed(String name) implements PersonEvent {}

  @Command
  record InAnotherLog(EventSourceId account, Commands root) {
    Moved handle() {
      return new Moved(root.load(MOVES, account));
    }
  }

  @Command
  record WithIgnoredKey(@Key String room, EventSourceId guest) {
    Moved handle() {
      return new Moved(0);
    }
  }

  @Command
  record WithWrongFilters() {
    Moved handle(Decision decision) {
      return new Moved(
          decision.load(MOVES, Filter.types("Mvoed"))
              + decision.load(MOVES, Filter.tags("guest:ann")));
    }
  }

  private PlainProgram() {}

  public static void main(String[] arguments) {
    VarveClient client =
        VarveClient.builder().target(arguments[0]).deadline(Duration.ofMinutes(1)).build();
    switch (arguments[1]) {
      case "mistakes" -> makeMistakes(client);
      case "return" -> startWork(client);
      case "close" -> {
        startWork(client);
        client.close();
      }
      case "exit" -> {
        startWork(client);
        System.exit(0);
      }
      default -> throw new IllegalArgumentException(arguments[1]);
    }
  }

  private static void makeMistakes(VarveClient client) {
    var store = new MemoryCheckpointStore();
    for (int i = 0; i < 2; i++) {
      for (Object command :
          List.of(
              new WithoutKey("a"),
              new WithKey("a"),
              new Creating("a"),
              new WithoutReads(),
              new WithWrongFilters(),
              new Overtaken("a", client),
              new WithoutPrefix("7"),
              new OrderingStock(EventSourceId.of("order/1"), "stock/pie"),
              new WithIgnoredKey("room", EventSourceId.of("guest")))) {
        var _ = Commands.of(client).execute(command);
      }
      client.logs().create("tenant");
      Commands.of(client)
          .forLog("tenant")
          .run(new InAnotherLog(EventSourceId.of("b"), Commands.of(client)));
      EventTypes generations =
          EventTypes.builder()
              .upcast(RenamedV1.class, Renamed.class, old -> new Renamed(old.name()))
              .build();
      EventCodec codec = EventCodec.json(generations);
      NewEvent old = codec.encode("person", new RenamedV1("ann")).build();
      DecodedEvent upcast = codec.decodeOrThrow(old.recordedAt(1, 1, Instant.EPOCH));
      var _ = upcast.as(RenamedV1.class);
      var _ = upcast.as(PersonEvent.class);
      client.append(NewEvent.builder("declined", "Declined").build()).orThrow();
      var failing =
          Projection.builder("failing", store)
              .filter(Filter.types("Declined"))
              .retry(RetryPolicy.defaults().withMaxAttempts(1))
              .handler(event -> {
                throw new IllegalStateException("no table");
              });
      try (var runner = ProjectionRunner.start(client, failing.build())) {
        runner.await(client.head().position(), Duration.ofMinutes(1));
      }
    }
  }

  private static void startWork(VarveClient client) {
    GroupConsumer.builder(client, "mailer")
        .createIfMissing(GroupSettings.defaults())
        .eventTypes(EventTypes.of(Moved.class))
        .on(Moved.class, (event, delivered) -> {})
        .start();
    ProjectionRunner.start(
        client,
        Projection.builder("balances", new MemoryCheckpointStore()).handler(event -> {}).build());
  }
}
