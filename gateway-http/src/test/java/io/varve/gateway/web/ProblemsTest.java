package io.varve.gateway.web;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ProblemsTest {
  @Test
  void aDisconnectedClientIsNoInternalError() {
    assertThat(
            List.of(
                ClosedSessionException.get(),
                ClosedStreamException.get(),
                new CancellationException()))
        .map(cause -> Problems.of(new CompletionException(cause)).code())
        .containsOnly(ProblemCode.UNAVAILABLE);
  }
}
