package io.varve.client;

import io.varve.client.aggregates.Aggregate;
import io.varve.client.aggregates.Aggregates;
import io.varve.client.commands.Command;
import io.varve.client.commands.Commands;
import io.varve.client.commands.Decision;
import io.varve.client.commands.EventSourceId;
import io.varve.client.commands.EventTag;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Key;
import io.varve.client.commands.Rejection;
import io.varve.client.groups.GroupConsumer;
import io.varve.client.projections.MemoryCheckpointStore;
import io.varve.client.projections.Projection;
import io.varve.client.projections.ProjectionRunner;
import io.varve.client.serialization.EventTypes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/** The program of {@link PlainProgramTest}. Its arguments are the target and a scenario. */
@SuppressWarnings("deprecation") // Released calls keep working.
final class PlainProgram {
  @EventType
  record Moved(long version) {}

  @EventType
  record Declined() implements Rejection {}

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
  record WithoutRegistration(EventSourceId account) {
    Moved handle(Decision decision) {
      return new Moved(decision.events(account).size());
    }
  }

  @Command
  record WithoutUnwrapping(EventSourceId account) {
    Moved handle(Decision decision) {
      return new Moved(decision.fold(account, 0, WithoutUnwrapping::apply));
    }

    static int apply(int count, Object event) {
      return event instanceof Moved ? count + 1 : count;
    }
  }

  @Command
  record WithSoundFolds(EventSourceId account) {
    Moved handle(Decision decision) {
      int all = decision.fold(account, 0, (count, event) -> count + 1);
      int texts = decision.fold(account, 0, (n, event) -> event.as(String.class).isEmpty() ? n : 1);
      int erased = decision.fold(account, 0, (n, event) -> event.event().isErased() ? 1 : n);
      return new Moved(all - texts - erased);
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
  record Renamed(@EventTag String name) implements PersonEvent {}

  @Command
  record WithOldGeneration(EventSourceId person) {
    RenamedV1 handle(Decision decision) {
      decision.events(person).forEach(event -> event.as(RenamedV1.class));
      decision.events(person).forEach(event -> event.as(PersonEvent.class));
      decision.events(Filter.tags("name:ann"));
      return new RenamedV1("ann");
    }
  }

  @Command
  record InAnotherLog(EventSourceId account, Commands root) {
    Moved handle() {
      return new Moved(root.load(Aggregate.of(Moved.class, () -> 0, (n, event) -> n + 1), account));
    }
  }

  @Command
  record PastItsDecision(EventSourceId account) {
    Moved handle(Aggregates<Integer> counts) {
      return new Moved(counts.load(account.value()).state());
    }
  }

  @Command
  record WithIgnoredKey(@Key String room, EventSourceId guest) {
    Moved handle() {
      return new Moved(0);
    }
  }

  @Command
  record WithSharedState(EventSourceId room) {
    static final AtomicLong EMPTY = new AtomicLong();

    Moved handle(Decision decision) {
      return new Moved(decision.fold(room, EMPTY, (state, event) -> state).incrementAndGet());
    }
  }

  @Command
  record WithWrongFilters() {
    Moved handle(Decision decision) {
      return new Moved(
          decision.events(Filter.types("Mvoed")).size()
              + decision.events(Filter.tags("guest:ann")).size());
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
              new WithIgnoredKey("room", EventSourceId.of("guest")),
              new WithSharedState(EventSourceId.random()),
              new WithSharedState(EventSourceId.random()),
              new WithoutRegistration(EventSourceId.of("a")))) {
        var _ = Commands.of(client).execute(command);
      }
      Commands decoding = Commands.builder(client).eventTypes(EventTypes.of(Moved.class)).build();
      decoding.execute(new WithSoundFolds(EventSourceId.of("b"))).orThrow();
      decoding.execute(new WithoutUnwrapping(EventSourceId.of("b"))).orThrow();
      Aggregates.of(
              client, EventTypes.of(Declined.class), Aggregate.of(0, (count, event) -> count + 1))
          .update("declined", count -> List.of(new Declined()));
      Commands.builder(client)
          .collaborators(
              Aggregates.of(
                  client, EventTypes.of(Moved.class), Aggregate.of(0, (n, event) -> n + 1)))
          .build()
          .run(new PastItsDecision(EventSourceId.of("b")));
      client.logs().create("tenant");
      Commands.of(client).forLog("tenant").run(new InAnotherLog(EventSourceId.of("b"), decoding));
      EventTypes generations =
          EventTypes.builder()
              .upcast(RenamedV1.class, Renamed.class, old -> new Renamed(old.name()))
              .build();
      Commands upcasting = Commands.builder(client).eventTypes(generations).build();
      upcasting.run(new WithOldGeneration(EventSourceId.of("c")));
      upcasting.run(new WithOldGeneration(EventSourceId.of("c")));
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
