package io.varve.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.ClosedSessionException;
import com.linecorp.armeria.common.stream.ClosedStreamException;
import io.varve.client.DeadlineExceededException;
import io.varve.client.InternalException;
import io.varve.client.OutcomeUnknownException;
import io.varve.client.StorageFullException;
import io.varve.client.UnavailableException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;

class ProblemsTest {
  @Test
  void clientDisconnectMapsToUnavailable() {
    assertThat(
            List.of(
                ClosedSessionException.get(),
                ClosedStreamException.get(),
                new CancellationException()))
        .map(cause -> Problems.of(new CompletionException(cause)).code())
        .containsOnly(ProblemCode.UNAVAILABLE);
  }

  @Test
  void clusterErrorsDoNotLeakNodeAddresses() {
    String inside = "node-2 at 10.0.0.2:4520";
    assertThat(
            List.of(
                new UnavailableException(inside, null),
                new DeadlineExceededException(inside, null),
                new OutcomeUnknownException(inside, Optional.empty(), null),
                new StorageFullException(inside, Duration.ofSeconds(5)),
                new InternalException(inside, null)))
        .map(failure -> Problems.of(failure).detail())
        .noneMatch(detail -> detail.contains(inside));
  }
}
