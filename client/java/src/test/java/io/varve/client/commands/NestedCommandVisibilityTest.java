package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.ExpectedVersion;
import io.varve.client.Filter;
import io.varve.client.aggregates.Aggregate;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Nested commands see the uncommitted events of earlier nested commands. */
class NestedCommandVisibilityTest extends CommandTest {

  @EventType("Moved")
  record Moved(long amount) {}

  record No() implements Rejection {}

  @Command
  record Run(EventSourceId account, Function<Decision, Object> decide) {
    Object handle(Decision d) {
      return decide.apply(d);
    }
  }

  @Command
  record Tagging(EventSourceId account) {
    EventWith handle() {
      return EventWith.of(new Moved(1)).removing("k").tags("a", "b", "a").metadata("request", "r1");
    }
  }

  private final EventSourceId account = id("account");
  private final Commands.Builder builder =
      Commands.builder(client).eventTypes(EventTypes.of(Moved.class));
  private final Commands typed = builder.build();

  private record Seen(long amount, long version) {}

  private static final Aggregate<List<Seen>> MOVES =
      Aggregate.withEvents(
          Moved.class,
          List::of,
          (before, moved, event) ->
              Stream.concat(before.stream(), Stream.of(new Seen(moved.amount(), event.version())))
                  .toList());

  private static long sum(List<Seen> moves) {
    return moves.stream().mapToLong(Seen::amount).sum();
  }

  private CommandResult withdrawTwice(Commands through, Function<Decision, List<Seen>> read) {
    through.execute(new Run(account, d -> EventWith.of(new Moved(10)).tags(account.value())));
    Run withdraw =
        new Run(
            account,
            d ->
                sum(read.apply(d)) < 7
                    ? new No()
                    : EventWith.of(new Moved(-7)).tags(account.value()));
    List<CommandResult> inner = new ArrayList<>();
    appended(
        through.execute(
            new Run(
                account,
                d -> {
                  inner.add(through.execute(withdraw));
                  inner.add(through.execute(withdraw));
                  return List.of();
                })));
    return inner.get(1);
  }

  @Test
  void sourceReadSeesEventsOfEarlierNestedCommand() {
    assertThat(withdrawTwice(typed, d -> d.load(MOVES, account)))
        .isEqualTo(new CommandResult.Rejected(new No()));
    assertThat(events(account)).hasSize(2);
  }

  @Test
  void filterReadSeesEventsOfEarlierNestedCommand() {
    assertThat(withdrawTwice(typed, d -> d.load(MOVES, Filter.tags(account.value()))))
        .isEqualTo(new CommandResult.Rejected(new No()));
  }

  @Test
  void readCommittedOnlyHidesEventsOfNestedCommands() {
    assertThat(withdrawTwice(builder.readCommittedOnly(true).build(), d -> d.load(MOVES, account)))
        .isInstanceOf(CommandResult.Joined.class);
  }

  @Test
  void outerReadSeesMatchingNestedEventsExceptRejectedOnes() {
    List<Object> seen = new ArrayList<>();
    CommandResult.Appended result =
        appended(
            typed.execute(
                new Run(
                    account,
                    d -> {
                      typed.execute(new Run(account, any -> new Moved(5)));
                      typed.execute(new Run(id("other"), any -> new Moved(100)));
                      typed.execute(
                          new Run(
                              account,
                              any -> {
                                typed.execute(new Run(account, deeper -> new Moved(1000)));
                                return new No();
                              }));
                      List<Seen> events = d.load(MOVES, account);
                      seen.addAll(
                          List.of(
                              d.exists(account),
                              d.version(account),
                              sum(events),
                              events.get(0).version(),
                              d.load(MOVES, Filter.tags(account.value()))));
                      return List.of();
                    })));
    assertThat(seen).containsExactly(true, 1L, 5L, 1L, List.of());
    assertThat(result.checks())
        .as("the log is asked about what it holds")
        .contains(
            ExpectedVersion.exactly(account.value(), 0),
            ExpectedVersion.notExists(account.value()));
  }

  @Test
  void eventWithSetsKeyTagsAndMetadata() {
    Event event = at(appended(new Tagging(account)).firstPosition());
    assertThat(
            List.of(
                event.key(),
                event.tombstone(),
                event.tags(),
                event.metadata().toUtf8(),
                event.data().toUtf8()))
        .containsExactly("k", true, List.of("a", "b"), "{\"request\":\"r1\"}", "{\"amount\":1}");
  }
}
