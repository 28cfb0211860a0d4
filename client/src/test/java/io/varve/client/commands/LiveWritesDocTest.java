package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.AppendResult;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.ExpectedVersion;
import io.varve.client.NewEvent;
import io.varve.client.ReadConsistency;
import io.varve.client.ReadOptions;
import io.varve.client.RealNode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The snippets of {@code docs/live-writes.md}. */
class LiveWritesDocTest extends DocTest {

  @Override
  String page() {
    return "live-writes";
  }

  // snippet: command
  @EventType
  record SeatReserved(String guest) {}

  @Command
  record ReserveSeat(EventSourceId seat, String guest) {
    Object handle(Decision decision) {
      return decision.exists(seat)
          ? Rejection.because("the seat is taken")
          : new SeatReserved(guest);
    }
  }

  // end

  @Test
  void reservesASeatOnceAndReadsItBackAnywhere() {
    EventSourceId seat = id("seat");
    for (int time = 1; time <= 2; time++) {
      // snippet: execute
      CommandResult result = Commands.of(client).execute(new ReserveSeat(seat, "Ada"));

      if (result instanceof CommandResult.Appended appended) {
        ReadOptions mine =
            ReadOptions.builder()
                .source(seat.value())
                .consistency(ReadConsistency.atLeast(appended.lastPosition())) // on any node
                .build();
        try (EventStream events = client.read(mine)) {
          for (Event event : events) {
            print(event.version() + " " + event.data().toUtf8());
          }
        }
      } else if (result instanceof CommandResult.Rejected rejected) {
        print(rejected.rejection());
      } else if (result instanceof CommandResult.ConcurrencyViolation) {
        print("somebody took it at this moment");
      }
      // end
    }
    assertThat(printed)
        .containsExactly("1 {\"guest\":\"Ada\"}", "Because[reason=the seat is taken]");
  }

  @Test
  void ofTwoAtTheSameMomentOneGetsTheSeat() {
    EventSourceId seat = id("seat");
    List<CompletableFuture<CommandResult>> results =
        Stream.of("Ada", "Grace", "Edsger", "Barbara")
            .map(guest -> commands.executeAsync(new ReserveSeat(seat, guest)))
            .toList();
    assertThat(results.stream().map(CommandTest::get))
        .filteredOn(CommandResult.Appended.class::isInstance)
        .hasSize(1);
    assertThat(events(seat)).hasSize(1);
  }

  @Test
  void appendsByHand() {
    String seat = RealNode.unique("seat");
    List<AppendResult> results = new ArrayList<>();
    for (int time = 1; time <= 2; time++) {
      // snippet: append
      AppendResult result =
          client.append(
              NewEvent.builder(seat, "SeatReserved").data("{\"guest\": \"Ada\"}").build(),
              ExpectedVersion.notExists(seat));
      // end
      results.add(result);
    }
    assertThat(results.get(0)).isInstanceOf(AppendResult.Appended.class);
    assertThat(results.get(1)).isInstanceOf(AppendResult.Conflict.class);
  }
}
