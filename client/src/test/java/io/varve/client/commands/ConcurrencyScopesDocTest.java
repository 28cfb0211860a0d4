package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.AppendResult;
import io.varve.client.ConcurrencyScope;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.RealNode;
import io.varve.client.serialization.EventTypes;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** The snippets of {@code docs/concurrency-scopes.md}. */
class ConcurrencyScopesDocTest extends DocTest {

  @Override
  String page() {
    return "concurrency-scopes";
  }

  @EventType
  record Booked(EventSourceId room, String day) {}

  // snippet: stream-id
  /** A table that a projection maintains. */
  interface Bookings {
    boolean taken(EventSourceId room, String day);

    long position(); // the projection's checkpoint
  }

  @Command
  @EventStreamId(value = "2026-11", concurrency = true)
  record BookInNovember(EventSourceId room, String day, Bookings bookings) {
    Object handle() {
      return bookings.taken(room, day) ? Rejection.because("taken") : new Booked(room, day);
    }
  }

  // end

  // snippet: combined
  @Command
  @EventSourceType(value = "Room", concurrency = true)
  @EventStreamType(value = "Bookings", concurrency = true)
  record BookRoom(EventSourceId room, String day, Bookings bookings) {
    Object handle() {
      return bookings.taken(room, day) ? Rejection.because("taken") : new Booked(room, day);
    }
  }

  // end

  // snippet: dynamic
  @Command
  @EventStreamId(concurrency = true)
  record BookDay(EventSourceId room, String day, Bookings bookings)
      implements CanProvideEventStreamId {
    @Override
    public String eventStreamId() {
      return room.value() + "/" + day;
    }

    Object handle() {
      return bookings.taken(room, day) ? Rejection.because("taken") : new Booked(room, day);
    }
  }

  // end

  // snippet: source
  @Command(sourceConcurrency = true)
  record Book(EventSourceId room, String day, Bookings bookings) {
    Object handle() {
      return bookings.taken(room, day) ? Rejection.because("taken") : new Booked(room, day);
    }
  }

  // end

  // snippet: decision
  @Command
  record BookIfFree(EventSourceId room, String day) implements CanProvideEventStreamId {
    @Override
    public String eventStreamId() {
      return day;
    }

    Object handle(Decision d) {
      Filter thatDay =
          Filter.anyOf(FilterItem.builder().source(room.value()).streamId(day).build());
      return d.events(thatDay).isEmpty() ? new Booked(room, day) : Rejection.because("taken");
    }
  }

  // end

  // snippet: unique-email
  @EventType
  record EmailClaimed(@EventTag String email) {}

  @EventType
  record EmailReleased(@EventTag String email) {}

  @Command
  record ClaimEmail(EventSourceId user, String email) {
    Object handle(Decision d) {
      FilterItem history =
          FilterItem.builder()
              .types("EmailClaimed", "EmailReleased")
              .tags("email:" + email)
              .build();
      boolean taken =
          d.fold(Filter.anyOf(history), false, (was, e) -> e.as(EmailClaimed.class).isPresent());
      return taken ? Rejection.because("taken") : new EmailClaimed(email);
    }
  }

  // end

  @Command
  record ReleaseEmail(EventSourceId user, String email) {
    Object handle() {
      return new EmailReleased(email);
    }
  }

  @Test
  void emailIsUniqueUntilReleased() {
    EventTypes types = EventTypes.of(EmailClaimed.class, EmailReleased.class);
    Commands users = Commands.builder(client).eventTypes(types).build();
    EventSourceId ada = id("user");
    EventSourceId bob = id("user");
    String email = RealNode.unique("ada") + "@example.com";

    assertThat(appended(users.execute(new ClaimEmail(ada, email))).checks().toString())
        .contains("email:" + email);
    assertThat(users.execute(new ClaimEmail(bob, email)))
        .isInstanceOf(CommandResult.Rejected.class);
    appended(users.execute(new ClaimEmail(bob, "other-" + email)));

    appended(users.execute(new ReleaseEmail(ada, email)));
    appended(users.execute(new ClaimEmail(bob, email)));
    assertThat(users.execute(new ClaimEmail(ada, email)))
        .isInstanceOf(CommandResult.Rejected.class);
  }

  @Test
  void commandsCheckDocumentedScopes() {
    EventSourceId room = id("room");
    Table table = new Table();
    assertThat(appended(new BookInNovember(room, "21", table)).checks().toString())
        .contains("streamId=2026-11")
        .doesNotContain(room.value());
    assertThat(appended(new BookRoom(room, "22", table)).checks().toString())
        .contains("sourceType=Room, streamType=Bookings");
    assertThat(appended(new BookDay(room, "23", table)).checks().toString())
        .contains("streamId=" + room.value() + "/23");
    assertThat(appended(new Book(room, "24", table)).checks().toString())
        .contains("source=" + room.value());
    assertThat(appended(new BookIfFree(room, "25")).checks().toString())
        .contains("source=" + room.value())
        .contains("streamId=25");
  }

  /**
   * The second booking conflicts while the projection lags, and is rejected once it has caught up.
   */
  @Test
  void everyScopePreventsDoubleBooking() {
    Table table = new Table();
    Commands commands = this.commands.withBoundary(Boundary.of(table::position));
    List<Function<EventSourceId, Object>> ways =
        List.of(
            room -> new BookInNovember(room, "24", table),
            room -> new BookRoom(room, "24", table),
            room -> new BookDay(room, "24", table),
            room -> new Book(room, "24", table));
    for (Function<EventSourceId, Object> way : ways) {
      table.catchUp();
      Object command = way.apply(id("room"));
      appended(commands.execute(command));
      violation(commands.execute(command));
      table.catchUp();
      assertThat(commands.execute(command)).isInstanceOf(CommandResult.Rejected.class);
    }
  }

  @Test
  void decisionReadRejectsOnlySameRoomAndDay() {
    EventSourceId room = id("room");
    appended(new BookIfFree(room, "24"));
    appended(new BookIfFree(room, "25"));
    appended(new BookIfFree(id("room"), "24"));
    assertThat(commands.execute(new BookIfFree(room, "24")))
        .isInstanceOf(CommandResult.Rejected.class);
  }

  @Test
  void commandCommitsWithEveryKindOfBoundary() {
    Table bookings = new Table();
    bookings.catchUp();
    // snippet: boundary
    Commands fresh = Commands.of(client); // fetches the head
    Commands known = fresh.withBoundary(Boundary.known()); // the last head seen
    Commands behind = fresh.withBoundary(Boundary.of(bookings::position)); // reads a projection
    // end
    for (Commands commands : new Commands[] {fresh, known, behind}) {
      assertThat(appended(commands.execute(new BookDay(id("room"), "25", bookings))).checks())
          .hasSize(1);
    }
  }

  @Test
  void neverScopeAllowsOnlyFirstAppend() {
    String customer = RealNode.unique("customer");
    for (boolean first : new boolean[] {true, false}) {
      // snippet: never
      AppendResult result =
          client.append(
              NewEvent.builder(customer, "GiftSent").tags(customer, "gift:welcome").build(),
              ConcurrencyScope.never(Filter.tags(customer, "gift:welcome")));
      // end
      assertThat(result instanceof AppendResult.Appended).isEqualTo(first);
    }
  }

  /** A projection that catches up only on demand. */
  private final class Table implements Bookings {
    private final Set<String> taken = new HashSet<>();
    private long position;

    void catchUp() {
      try (EventStream events = client.read(ReadOptions.matching(Filter.types("Booked")))) {
        for (Event event : events) {
          taken.add(event.data().toUtf8());
        }
        position = events.head();
      }
    }

    @Override
    public boolean taken(EventSourceId room, String day) {
      return taken.contains("{\"room\":\"" + room.value() + "\",\"day\":\"" + day + "\"}");
    }

    @Override
    public long position() {
      return position;
    }
  }
}
