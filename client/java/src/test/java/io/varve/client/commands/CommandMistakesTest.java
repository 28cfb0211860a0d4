package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ConflictException;
import io.varve.client.NewEvent;
import io.varve.client.RealNode;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@SuppressWarnings("deprecation") // Released calls keep working.
class CommandMistakesTest {
  @RegisterExtension static final RealNode NODE = new RealNode();

  @EventType
  record Opened() {}

  @Command
  record OpenAfterARival(EventSourceId account) {
    Object handle(Decision decision) {
      if (decision.exists(account)) {
        return Rejection.because("taken");
      }
      NODE.client().append(NewEvent.builder(account.value(), "Opened").build()).orThrow();
      return new Opened();
    }
  }

  @Test
  void orThrowReportsViolationsAndRejections() {
    Commands commands = Commands.of(NODE.client());
    var open = new OpenAfterARival(EventSourceId.of(RealNode.unique("account")));

    assertThatThrownBy(commands.execute(open)::orThrow).isInstanceOf(ConflictException.class);
    assertThatThrownBy(commands.execute(open)::orThrow)
        .isInstanceOf(RejectedException.class)
        .hasMessageContaining("taken");
  }

  @Command
  record Count(EventSourceId account, List<Object> initial) {
    Opened handle(Decision decision) {
      for (int i = 0; i < 2; i++) {
        decision.fold(
            account,
            initial,
            (seen, event) -> {
              seen.add(event);
              return seen;
            });
      }
      return new Opened();
    }
  }

  @Test
  void foldRejectsInitialStateMutatedByEarlierDecision() {
    Commands commands = Commands.of(NODE.client());
    EventSourceId account = EventSourceId.of(RealNode.unique("account"));
    List<Object> shared = new ArrayList<>();
    for (List<Object> initial : List.of(new ArrayList<>(), new ArrayList<>(), shared)) {
      commands.execute(new Count(account, initial)).orThrow();
    }

    assertThatThrownBy(() -> commands.execute(new Count(account, shared)))
        .isInstanceOf(CommandFailedException.class)
        .hasMessageContaining("create the initial state inside handle()");

    shared.clear();
    commands.execute(new Count(account, shared)).orThrow();
  }
}
