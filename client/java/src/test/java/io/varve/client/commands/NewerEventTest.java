package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import io.varve.client.serialization.DecodedEvent;
import io.varve.client.serialization.EventCodec;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.NewerEventException;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests commands of an older release that read events written by a newer one. */
@SuppressWarnings("deprecation") // Released calls keep working.
class NewerEventTest extends CommandTest {

  @EventType("SeatTaken")
  record SeatTaken(String who) {}

  record Name(String first, String last) {}

  /** The newer release's generation of the event. */
  @EventType(value = "SeatTaken", generation = 2)
  record NamedSeatTaken(Name name) {}

  record Full(int taken) implements Rejection {}

  /** There are two seats. */
  @Command
  record TakeSeat(EventSourceId room, Function<Decision, List<DecodedEvent>> seats) {
    Object handle(Decision d) {
      int taken =
          (int) seats.apply(d).stream().filter(e -> e.as(SeatTaken.class).isPresent()).count();
      return taken < 2 ? new SeatTaken("late") : new Full(taken);
    }
  }

  private static final EventCodec NEWER = EventCodec.json(EventTypes.of(NamedSeatTaken.class));

  private final EventSourceId room = id("room");

  private Commands commandsWith(EventTypes types) {
    return Commands.builder(client).eventTypes(types).build();
  }

  private long take(NewEvent.Builder seat) {
    return client.append(seat.build()).orThrow().lastPosition();
  }

  private long bothSeatsTaken() {
    take(EventCodec.json(EventTypes.none()).encode(room.value(), new SeatTaken("Ada")));
    return take(NEWER.encode(room.value(), new NamedSeatTaken(new Name("Bob", "Ross"))));
  }

  private List<Function<Decision, List<DecodedEvent>>> reads() {
    Filter byType =
        Filter.anyOf(FilterItem.builder().source(room.value()).types("SeatTaken").build());
    return List.of(
        d -> d.events(room),
        d -> d.events(byType),
        d -> d.fold(room, List.of(), NewerEventTest::with),
        d -> d.fold(byType, List.of(), NewerEventTest::with));
  }

  private static List<DecodedEvent> with(List<DecodedEvent> events, DecodedEvent event) {
    return java.util.stream.Stream.concat(events.stream(), java.util.stream.Stream.of(event))
        .toList();
  }

  @Test
  void newerGenerationFailsCommandWithRemedy() {
    long newer = bothSeatsTaken();
    Commands commands = commandsWith(EventTypes.of(SeatTaken.class));
    for (Function<Decision, List<DecodedEvent>> read : reads()) {
      TakeSeat command = new TakeSeat(room, read);
      assertThatThrownBy(() -> commands.execute(command))
          .isInstanceOfSatisfying(
              NewerEventException.class,
              e -> {
                assertThat(e.type()).isEqualTo("SeatTaken");
                assertThat(e.generation()).isEqualTo(2);
                assertThat(e.newestKnown()).isEqualTo(1);
                assertThat(e.position()).isEqualTo(newer);
              })
          .hasMessage(
              "event type 'SeatTaken' has generation 2 at position "
                  + newer
                  + " (source '"
                  + room.value()
                  + "', version 2), and the newest that this program knows is 1: deploy the program"
                  + " that knows it, or register a handler for newer events with"
                  + " EventTypes.Builder.readNewer");
      assertThat(failure(commands.executeAsync(command))).isInstanceOf(NewerEventException.class);
    }
    assertThat(client.version(room.value())).as("nothing was appended").isEqualTo(2);
  }

  @Test
  void commandUsesEventConvertedByReadNewer() {
    bothSeatsTaken();
    Commands commands =
        commandsWith(
            EventTypes.builder()
                .readNewer(SeatTaken.class, event -> Optional.of(new SeatTaken("somebody")))
                .build());
    for (Function<Decision, List<DecodedEvent>> read : reads()) {
      assertThat(commands.execute(new TakeSeat(room, read)))
          .isEqualTo(new CommandResult.Rejected(new Full(2)));
    }
  }

  @Test
  void commandSeesRawEventIfReadNewerReturnsEmpty() {
    long newer = bothSeatsTaken();
    Commands commands =
        commandsWith(
            EventTypes.builder().readNewer(SeatTaken.class, event -> Optional.empty()).build());
    List<Long> raw = new java.util.ArrayList<>();
    for (Function<Decision, List<DecodedEvent>> read : reads()) {
      commands.execute(
          new TakeSeat(
              room,
              d -> {
                List<DecodedEvent> seats = read.apply(d);
                Event event = seats.get(1).event();
                raw.add(event.position());
                return List.of(seats.get(0), seats.get(0));
              }));
    }
    assertThat(raw).containsExactly(newer, newer, newer, newer);
  }

  @Test
  void unknownEventTypeDoesNotFailCommand() {
    take(
        NewEvent.builder(room.value(), "SeatPainted")
            .data("{}")
            .metadata("{\"eventGeneration\":2}"));
    Commands commands = commandsWith(EventTypes.of(SeatTaken.class));
    assertThat(commands.execute(new TakeSeat(room, d -> d.events(room))))
        .isInstanceOf(CommandResult.Appended.class);
  }
}
