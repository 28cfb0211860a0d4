package io.varve.gateway.sse;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.gateway.http.Caller;
import io.varve.gateway.http.ProblemCode;
import io.varve.gateway.http.ProblemException;
import io.varve.gateway.identity.Grants;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class StreamSlotsTest {
  private final StreamSlots slots = new StreamSlots(3, 2);

  private static Caller client(String id) {
    return new Caller(Optional.of(id), Grants.everything(), Optional.empty());
  }

  private void assertFull(Caller caller, String detail) {
    assertThatThrownBy(() -> slots.take(caller))
        .isInstanceOf(ProblemException.class)
        .hasMessageStartingWith(ProblemCode.OVERLOADED.name())
        .hasMessageContaining(detail);
  }

  @Test
  void enforcesPerClientAndGatewayLimits() {
    Runnable first = slots.take(client("a"));
    slots.take(client("a"));
    assertFull(client("a"), "this client has too many open streams (limit 2)");

    // The rejected request did not use a slot.
    slots.take(client("b"));
    assertFull(client("b"), "this gateway has too many open streams (limit 3)");
    first.run();
    slots.take(client("a"));
  }

  @Test
  void anonymousCallerIsBoundOnlyByGatewayLimit() {
    Caller anybody = new Caller(Optional.empty(), Grants.everything(), Optional.empty());
    for (int i = 0; i < 3; i++) {
      slots.take(anybody);
    }
    assertFull(anybody, "this gateway has too many open streams (limit 3)");
  }
}
