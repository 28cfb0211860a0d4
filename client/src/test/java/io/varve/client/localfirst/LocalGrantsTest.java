package io.varve.client.localfirst;

import static io.varve.client.localfirst.LocalBufferTest.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewEvent;
import io.varve.client.RetryPolicy;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LocalGrantsTest {
  private static final String PROJECT = "projects/7/plan";

  @TempDir Path directory;

  private final FakeLog log = new FakeLog();
  private final FakeGateway gateway = new FakeGateway(log, 1);

  @AfterEach
  void close() {
    gateway.close();
  }

  private LocalBuffer open() {
    return LocalBuffer.builder()
        .gateway(gateway.uri())
        .directory(directory)
        .retry(new RetryPolicy(Duration.ofMillis(5), Duration.ofMillis(50), 2.0, Integer.MAX_VALUE))
        .open();
  }

  private static NewEvent set(String source, String key) {
    return NewEvent.builder(source, "Set").key(key).build();
  }

  /** An idle stream retries its checks only on a heartbeat. */
  private void heartbeatUntil(BooleanSupplier condition) {
    Eventually.holds(
        () -> {
          log.wake();
          return condition.getAsBoolean();
        });
  }

  @Test
  void releasedGatewaySyncsWithoutAnError() {
    try (LocalBuffer buffer = open()) {
      List<LocalProblem> errors = new CopyOnWriteArrayList<>();
      buffer.onStatus(status -> status.lastError().ifPresent(errors::add));
      assertThat(buffer.grants()).isEmpty();
      Eventually.holds(() -> gateway.refusedGrantsStreams.get() > 0);

      get(buffer.source("canvas").caughtUp());

      Eventually.holds(() -> buffer.status().state() == LocalStatus.State.ONLINE);
      assertThat(buffer.grants()).isEmpty();
      assertThat(errors).isEmpty();
    }
  }

  @Test
  void failedFetchIsRetriedWhileTheStreamContinues() {
    gateway.share();
    gateway.grantsStatus = 404;
    try (LocalBuffer buffer = open()) {
      var canvas = buffer.source("canvas");
      heartbeatUntil(() -> gateway.grantsReads.get() > 1);
      log.append(set("canvas", "a"));
      Eventually.holds(() -> canvas.state().containsKey("a"));
      assertThat(buffer.status().lastError()).isEmpty();

      gateway.grantsStatus = 200;
      heartbeatUntil(() -> buffer.grants().isPresent());
    }
  }

  @Test
  void deniedSourceIsRequestedAgainWhenItIsShared() {
    gateway.share();
    gateway.unreadableSources.add(PROJECT);
    try (LocalBuffer buffer = open()) {
      var project = buffer.source(PROJECT);
      Eventually.holds(() -> project.problem().isPresent() && gateway.grantsReads.get() > 0);

      gateway.unreadableSources.clear();
      gateway.share("projects/7/");

      // Sooner than the periodic retry.
      assertThat(project.caughtUp()).succeedsWithin(Duration.ofNanos(DeniedSources.NANOS * 2 / 3));
      assertThat(project.problem()).isEmpty();
    }
  }
}
