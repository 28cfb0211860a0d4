package io.varve.client.localfirst;

import static io.varve.client.localfirst.LocalBufferTest.get;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.NewEvent;
import io.varve.client.RetryPolicy;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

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
    Eventually.holds(() -> {
      log.wake();
      return condition.getAsBoolean();
    });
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

  private LocalSource<Map<String, LocalEvent>> pullProject(LocalBuffer buffer) {
    gateway.share("projects/7/");
    log.append(set(PROJECT, "pulled-secret"));
    var project = buffer.source(PROJECT);
    get(project.caughtUp());
    Eventually.holds(() -> buffer.grants().isPresent());
    return project;
  }

  /** Checks run one after another, so the first has ended when the second begins. */
  private void awaitGrantsCheck() {
    int before = gateway.grantsReads.get();
    heartbeatUntil(() -> gateway.grantsReads.get() >= before + 2);
  }

  @Test
  void revokedShareDeletesClosedSourceExceptUnsentEvents() throws IOException {
    try (LocalBuffer buffer = open()) {
      pullProject(buffer).close();
      gateway.unreadableSources.add("inbox");
      buffer.source("inbox").close();
      buffer.append(set("inbox", "write-only"));
      buffer.append(set(PROJECT, "sent-secret"));
      get(buffer.landed());
      gateway.refusedSources.add(PROJECT);
      buffer.append(set(PROJECT, "unsent"));

      gateway.unreadableSources.add(PROJECT);
      for (String other : List.of("projects/8/", "projects/9/")) {
        // The second change is handled only after the first.
        gateway.share(other);
        Eventually.holds(() -> buffer.grants().orElseThrow().mayRead(other));
      }
    }

    assertThat(
            Files.readString(directory.resolve("default.mv.db"), StandardCharsets.ISO_8859_1)
                .contains("-secret"))
        .isFalse();
    try (LocalBuffer buffer = open()) {
      buffer.simulateOffline(true);
      assertThat(buffer.source(PROJECT).state()).containsOnlyKeys("unsent");
      assertThat(buffer.source("inbox").state()).containsOnlyKeys("write-only");
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {401, 404, 503})
  void denialAloneDeletesNothing(int grantsStatus) {
    try (LocalBuffer buffer = open()) {
      var project = pullProject(buffer);
      gateway.grantsStatus = grantsStatus;
      gateway.unreadableSources.add(PROJECT);
      gateway.share();
      gateway.endStreams("");
      Eventually.holds(() -> project.problem().isPresent());
      awaitGrantsCheck();

      assertThat(project.state()).hasSize(1);
    }
  }

  @Test
  void unlistedSourceIsKeptUntilItsReadIsDenied() {
    try (LocalBuffer buffer = open()) {
      var project = pullProject(buffer);
      gateway.share();
      awaitGrantsCheck();
      assertThat(project.state()).hasSize(1);
    }

    gateway.unreadableSources.add(PROJECT);
    try (LocalBuffer buffer = open()) {
      var project = buffer.source(PROJECT);
      Eventually.holds(() -> project.state().isEmpty());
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
