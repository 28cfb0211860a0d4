package io.varve.client.commands;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ConflictException;
import io.varve.client.NewEvent;
import io.varve.client.RealNode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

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
}
