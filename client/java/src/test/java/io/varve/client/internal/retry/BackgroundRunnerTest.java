package io.varve.client.internal.retry;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.UnavailableException;
import io.varve.client.projections.CheckpointStoreException;
import io.varve.testing.Eventually;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class BackgroundRunnerTest {
  private record FailingAtFirst(Queue<RuntimeException> failures)
      implements BackgroundRunner.Task<String> {
    @Override
    public String start() {
      Optional.ofNullable(failures.poll())
          .ifPresent(failure -> {
            throw failure;
          });
      return "started";
    }

    @Override
    public void attend(String running) {}

    @Override
    public void close(String running) {}

    @Override
    public boolean isTransient(RuntimeException failure) {
      return failure instanceof CheckpointStoreException;
    }
  }

  @Test
  void startInBackgroundOutlastsOutagesOfClusterAndDatabase() {
    Queue<RuntimeException> failures =
        new ConcurrentLinkedQueue<>(
            List.of(
                new UnavailableException("no node", null),
                new CheckpointStoreException("no database", null)));
    Queue<Throwable> reported = new ConcurrentLinkedQueue<>();
    try (var runner = new BackgroundRunner<>("read model", new FailingAtFirst(failures))) {
      runner.start(reported::add);

      assertThat(runner.await(Eventually.TIMEOUT)).contains("started");
      assertThat(reported).isEmpty();
    }
  }
}
