package io.varve.client.localfirst;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.client.ClientClosedException;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.OverloadedException;
import io.varve.client.RetryPolicy;
import io.varve.client.localfirst.LocalStatus.State;
import io.varve.testing.Eventually;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.KeyPairGenerator;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("integration")
class LocalBufferTest {

  private static final RetryPolicy FAST =
      new RetryPolicy(Duration.ofMillis(5), Duration.ofMillis(50), 2.0, Integer.MAX_VALUE);

  /** A privileged port on which nothing listens. */
  private static final URI UNREACHABLE = URI.create("http://127.0.0.1:1");

  @TempDir Path directory;

  private final FakeLog log = new FakeLog();
  private final FakeGateway gateway = new FakeGateway(log, 1);
  private final List<AutoCloseable> toClose = new ArrayList<>(List.of(gateway));

  @AfterEach
  void close() throws Exception {
    for (int i = toClose.size() - 1; i >= 0; i--) {
      toClose.get(i).close();
    }
  }

  private LocalBuffer.Builder builder(String name) {
    return LocalBuffer.builder().directory(directory).name(name).retry(FAST);
  }

  private LocalBuffer buffer(String name) {
    return open(builder(name).gateway(gateway.uri()));
  }

  private LocalBuffer open(LocalBuffer.Builder builder) {
    LocalBuffer buffer = builder.open();
    toClose.add(buffer);
    return buffer;
  }

  private static NewEvent paint(String key, String colour) {
    return NewEvent.builder("canvas", "Painted").key(key).data('"' + colour + '"').build();
  }

  private static Map<String, String> colours(LocalSource<Map<String, LocalEvent>> source) {
    Map<String, String> colours = new TreeMap<>();
    source.state().forEach((key, event) -> colours.put(key, event.data().toUtf8()));
    return colours;
  }

  static void get(CompletableFuture<?> future) {
    future.orTimeout(60, TimeUnit.SECONDS).join();
  }

  private List<Long> numbers(String clientId, String bufferId) {
    return log.events().stream()
        .filter(e -> e.clientId().equals(clientId) && e.bufferId().equals(bufferId))
        .map(Event::clientSequence)
        .toList();
  }

  @Test
  void appendsOfflineAndPushesWhenOnline() {
    try (LocalBuffer offline = builder("a").gateway(UNREACHABLE).open()) {
      LocalSource<Map<String, LocalEvent>> canvas = offline.source("canvas");
      assertThat(canvas.append(paint("1", "red"))).isEqualTo(1);
      assertThat(canvas.append(paint("2", "blue"))).isEqualTo(2);
      assertThat(canvas.append(paint("1", "green"))).isEqualTo(3);
      assertThat(colours(canvas)).isEqualTo(Map.of("1", "\"green\"", "2", "\"blue\""));
      assertThat(canvas.pending()).isEqualTo(3);
      Eventually.holds("offline", () -> offline.status().lastError().isPresent());
      assertThat(offline.status().state()).isEqualTo(State.OFFLINE);
    }

    LocalBuffer online = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = online.source("canvas");
    assertThat(colours(canvas)).isEqualTo(Map.of("1", "\"green\"", "2", "\"blue\""));
    get(online.landed());

    assertThat(numbers(online.clientId(), online.bufferId())).containsExactly(1L, 2L, 3L);
    Eventually.holds("online", () -> online.status().state() == State.ONLINE);
    Eventually.holds(
        "pulled", () -> canvas.state().values().stream().noneMatch(LocalEvent::pending));
    assertThat(colours(canvas)).isEqualTo(Map.of("1", "\"green\"", "2", "\"blue\""));
    assertThat(online.status()).isEqualTo(new LocalStatus(State.ONLINE, 0, 0, Optional.empty()));
    assertThat(online.logIdentity()).contains(log.identity());
  }

  @Test
  void restoresPulledAndPendingStateAfterOfflineRestart() {
    log.append(paint("1", "red"));
    log.append(NewEvent.builder("ledger", "Added").data("5").build());
    try (LocalBuffer buffer = buffer("a")) {
      get(buffer.source("canvas").caughtUp());
      get(buffer.source("ledger", 0, LocalBufferTest::add).caughtUp());
      buffer.simulateOffline(true);
      buffer.append(NewEvent.builder("ledger", "Added").data("7").build());
    }

    LocalBuffer offline = open(builder("a").gateway(UNREACHABLE));
    assertThat(colours(offline.source("canvas"))).isEqualTo(Map.of("1", "\"red\""));
    LocalSource<Integer> ledger = offline.source("ledger", 0, LocalBufferTest::add);
    assertThat(ledger.view()).isEqualTo(new LocalView<>(12, 1, 2, false));
  }

  private static Integer add(Integer sum, LocalEvent event) {
    return sum + Integer.parseInt(event.data().toUtf8());
  }

  @Test
  void appliesRemoteEventsAndTombstones() {
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    List<LocalView<Map<String, LocalEvent>>> views = new CopyOnWriteArrayList<>();
    Registration registration = canvas.onChange(views::add);
    get(canvas.caughtUp());

    log.append(paint("1", "red"));
    Eventually.holds("red", () -> colours(canvas).equals(Map.of("1", "\"red\"")));
    Eventually.holds("told", () -> views.stream().anyMatch(view -> view.state().containsKey("1")));
    registration.close();

    log.append(NewEvent.builder("canvas", "Cleared").key("1").tombstone(true).build());
    Eventually.holds("cleared", () -> canvas.state().isEmpty());
    assertThat(canvas.view().position()).isEqualTo(2);
  }

  @Test
  void ownEventStaysVisibleUntilPulled() {
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    get(canvas.caughtUp());
    List<String> seen = new CopyOnWriteArrayList<>();
    canvas.onChange(
        view -> view.state().values().forEach(event -> seen.add(event.data().toUtf8())));
    gateway.unreadableSources.add("canvas");
    gateway.endStreams("");
    Eventually.holds("cannot read", () -> buffer.status().lastError().isPresent());

    canvas.append(paint("1", "mine"));
    get(buffer.landed());
    assertThat(canvas.pending()).isZero();
    assertThat(canvas.state().get("1").pending()).isTrue();
    assertThat(colours(canvas)).isEqualTo(Map.of("1", "\"mine\""));

    Eventually.holds("told", () -> !seen.isEmpty()); // closing the source stops notifications

    log.append(paint("1", "theirs"));
    canvas.close();
    Eventually.holds("nothing is asked for", () -> buffer.status().lastError().isEmpty());
    LocalSource<Map<String, LocalEvent>> again = buffer.source("canvas");
    assertThat(colours(again)).isEqualTo(Map.of("1", "\"mine\""));
    // Wait for the denial first: one that arrived after retry() would block reads for 30 s.
    Eventually.holds("cannot read", () -> buffer.status().lastError().isPresent());
    gateway.unreadableSources.clear();
    buffer.retry();
    Eventually.holds("theirs", () -> colours(again).equals(Map.of("1", "\"theirs\"")));
    assertThat(seen).containsOnly("\"mine\"");
  }

  /** Only a key's newest event is pulled; older pending events must not hide it. */
  @Test
  void newestOwnEventWinsWhenPulledBeforePushIsAcked() {
    gateway.faults = new FakeGateway.Faults(0, 100, 0, 0, 0);
    LocalBuffer buffer = buffer("a");
    buffer.simulateOffline(true);
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    canvas.append(paint("1", "older"));
    canvas.append(paint("1", "newer"));
    buffer.append(NewEvent.builder("other", "Painted").key("1").data("1").build());
    gateway.unreadableSources.add("canvas");
    buffer.simulateOffline(false);
    Eventually.holds("in the log", () -> log.head() == 3);
    gateway.unreadableSources.clear();
    buffer.retry();

    Eventually.holds("pulled", () -> canvas.view().position() == 3);
    assertThat(colours(canvas)).isEqualTo(Map.of("1", "\"newer\""));
    assertThat(canvas.state().get("1").pending()).isFalse();
    assertThat(canvas.pending()).isZero();
    assertThat(buffer.status().pending()).isEqualTo(3);

    gateway.faults = new FakeGateway.Faults(0, 0, 0, 0, 0);
    get(buffer.landed());
    assertThat(colours(canvas)).isEqualTo(Map.of("1", "\"newer\""));
    assertThat(log.head()).isEqualTo(3);
  }

  @Test
  void readsAreMonotonicWhileEventsCommit() throws Exception {
    gateway.unreadableSources.add("canvas");
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    canvas.append(count("z", 1));
    AtomicBoolean over = new AtomicBoolean();
    CompletableFuture<List<String>> reader =
        CompletableFuture.supplyAsync(() -> findRegressions(canvas, over));
    for (int i = 2; i <= 300; i++) {
      canvas.append(count("z", i));
      get(buffer.landed());
    }
    over.set(true);
    assertThat(reader.get(60, TimeUnit.SECONDS)).isEmpty();
  }

  /** A source that is far behind is reloaded, and published only when complete. */
  @Test
  void readerNeverSeesPartiallyReloadedState() throws Exception {
    log.append(count("z", 1));
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    get(canvas.caughtUp());
    buffer.simulateOffline(true);
    for (int i = 0; i < 10_000; i++) {
      log.append(count("k" + i % 900, i));
    }
    log.append(count("z", 2));
    AtomicBoolean over = new AtomicBoolean();
    CompletableFuture<List<String>> reader =
        CompletableFuture.supplyAsync(() -> findRegressions(canvas, over));
    buffer.simulateOffline(false);
    Eventually.holds("all", () -> canvas.view().position() == 10_002);
    over.set(true);
    assertThat(reader.get(60, TimeUnit.SECONDS)).isEmpty();
  }

  private static NewEvent count(String key, int number) {
    return NewEvent.builder("canvas", "Counted").key(key).data("" + number).build();
  }

  /** Polls a key with increasing values, and returns every decrease. */
  private static List<String> findRegressions(
      LocalSource<Map<String, LocalEvent>> source, AtomicBoolean over) {
    List<String> found = new ArrayList<>();
    int shown = 1;
    while (!over.get() && found.size() < 10) {
      LocalEvent event = source.state().get("z");
      int now = event == null ? 0 : Integer.parseInt(event.data().toUtf8());
      if (now < shown) {
        found.add(now + " after " + shown);
      }
      shown = now;
    }
    return found;
  }

  @Test
  void pendingEventSurvivesSequenceCollisionWithClonedBuffer() throws Exception {
    try (LocalBuffer buffer = buffer("a")) {
      buffer.append(paint("1", "one"));
      get(buffer.landed());
    }
    Path copy = directory.resolve("copy");
    Files.createDirectory(copy);
    Files.copy(directory.resolve("a.mv.db"), copy.resolve("a.mv.db"));
    Files.copy(directory.resolve("a.key"), copy.resolve("a.key"));
    LocalBuffer original = buffer("a");
    original.append(paint("2", "original"));
    get(original.landed());

    gateway.overloads.set(Integer.MAX_VALUE);
    LocalBuffer other = open(builder("a").directory(copy).gateway(gateway.uri()));
    other.append(paint("2", "copy"));
    LocalSource<Map<String, LocalEvent>> canvas = other.source("canvas");
    get(canvas.caughtUp());
    assertThat(colours(canvas)).isEqualTo(Map.of("1", "\"one\"", "2", "\"copy\""));
    gateway.overloads.set(0);
    get(other.landed());
    assertThat(log.events().stream().map(event -> event.data().toUtf8()).toList())
        .containsExactly("\"one\"", "\"original\"", "\"copy\"");
  }

  @Test
  void rejectedEventBlocksQueueUntilDiscardedAsVoid() {
    gateway.refusedSources.add("forbidden");
    LocalBuffer buffer = buffer("a");
    List<LocalStatus> statuses = new CopyOnWriteArrayList<>();
    buffer.onStatus(statuses::add);
    LocalSource<Map<String, LocalEvent>> forbidden = buffer.source("forbidden");
    buffer.simulateOffline(true);
    buffer.append(paint("1", "red"));
    buffer.append(NewEvent.builder("forbidden", "Tried").key("k").data("1").build());
    buffer.append(paint("2", "blue"));
    buffer.simulateOffline(false);

    Eventually.holds("rejected", () -> buffer.status().state() == State.REJECTED);
    Eventually.holds("the one before has landed", () -> log.head() == 1);
    Eventually.holds("two wait", () -> buffer.status().pending() == 2);
    Eventually.holds("told", () -> statuses.stream().anyMatch(s -> s.state() == State.REJECTED));
    assertThat(forbidden.state()).containsKey("k");
    assertThat(buffer.rejected())
        .singleElement()
        .satisfies(rejected -> {
          assertThat(rejected.clientSequence()).isEqualTo(2);
          assertThat(rejected.event().source()).isEqualTo("forbidden");
          assertThat(rejected.problem().code()).isEqualTo("PERMISSION_DENIED");
        });
    assertThatThrownBy(() -> buffer.discard(3))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("clientSequence: 3");

    buffer.discard(2);
    get(buffer.landed());
    assertThat(forbidden.state()).isEmpty();
    assertThat(numbers(buffer.clientId(), buffer.bufferId())).containsExactly(1L, 3L);
    assertThat(log.landedThrough(buffer.clientId(), buffer.bufferId())).isEqualTo(3);
  }

  @Test
  void invalidEventSequenceIsNotReusedAfterBufferMove() {
    gateway.invalidType = "Smudged";
    LocalBuffer buffer = buffer("a");
    buffer.append(paint("1", "red"));
    buffer.append(NewEvent.builder("canvas", "Smudged").build());
    buffer.append(paint("2", "blue"));
    Eventually.holds(
        "the others have landed", () -> log.head() == 2 && buffer.status().pending() == 1);

    String before = buffer.bufferId();
    log.restore(0);
    buffer.append(paint("3", "green"));
    Eventually.holds(
        "moved", () -> !buffer.bufferId().equals(before) && buffer.status().pending() == 1);
    buffer.append(paint("4", "black"));
    Eventually.holds(
        "landed", () -> log.events().stream().anyMatch(event -> event.key().equals("4")));

    RejectedEvent invalid = buffer.rejected().get(0);
    assertThat(invalid.problem().rule()).contains("closed");
    assertThat(numbers(buffer.clientId(), buffer.bufferId()))
        .isNotEmpty()
        .doesNotContain(invalid.clientSequence());
    buffer.discard(invalid.clientSequence());
    get(buffer.landed());
  }

  @Test
  void eventIsMarkedRejectedOnlyAfterPredecessorsCommit() {
    gateway.refusedSources.add("forbidden");
    gateway.maxPushes = 1;
    LocalBuffer buffer = buffer("a");
    buffer.simulateOffline(true);
    buffer.append(paint("1", "red"));
    buffer.append(NewEvent.builder("forbidden", "Painted").data("1").build());
    buffer.append(paint("2", "red"));
    buffer.simulateOffline(false);

    Eventually.holds("the refused run's sequel", () -> gateway.pushes.get() >= 3);
    assertThat(buffer.rejected()).isEmpty();
    assertThat(log.head()).isZero();

    gateway.maxPushes = Integer.MAX_VALUE;
    Eventually.holds("rejected", () -> !buffer.rejected().isEmpty());
    assertThat(buffer.rejected().get(0).clientSequence()).isEqualTo(2);
    assertThat(numbers(buffer.clientId(), buffer.bufferId())).containsExactly(1L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void retryDoesNotOverwriteACorrection(boolean correctionCommitsFirst) {
    gateway.invalidType = "Smudged";
    try (LocalBuffer buffer = buffer("a")) {
      buffer.append(NewEvent.builder("canvas", "Smudged").key("1").build());
      buffer.append(NewEvent.builder("canvas", "Smudged").key("2").build());
      buffer.append(NewEvent.builder("canvas", "Smudged").build());
      buffer.append(NewEvent.builder("other", "Smudged").key("1").build());
      Eventually.value(buffer::status, status -> status.rejected() == 4 && status.pending() == 4);
      gateway.maxPushes = correctionCommitsFirst ? Integer.MAX_VALUE : 0;
      buffer.append(paint("1", "red"));
      buffer.append(paint("", "red"));
      if (correctionCommitsFirst) {
        Eventually.holds(() -> log.head() == 2 && buffer.status().pending() == 4);
      }
    }
    gateway.invalidType = "";
    LocalBuffer again = buffer("a");
    assertThat(again.rejected()).hasSize(4);

    again.retry();
    gateway.maxPushes = Integer.MAX_VALUE;
    get(again.landed());

    assertThat(log.events())
        .map(event -> event.type() + " " + event.source() + ":" + event.key())
        .containsExactly(
            "Painted canvas:1",
            "Painted canvas:",
            "Smudged canvas:2",
            "Smudged canvas:",
            "Smudged other:1");
  }

  @Test
  void correctionStillSupersedesAfterABufferMove() {
    gateway.invalidType = "Smudged";
    LocalBuffer buffer = buffer("a");
    buffer.append(NewEvent.builder("canvas", "Smudged").key("1").build());
    Eventually.value(buffer::status, status -> status.rejected() == 1 && status.pending() == 1);
    log.restore(0);
    buffer.append(paint("1", "red"));
    Eventually.holds(() -> log.head() == 1);

    gateway.invalidType = "";
    buffer.retry();
    get(buffer.landed());

    assertThat(log.events()).map(Event::type).containsExactly("Painted");
  }

  @Test
  void retryResendsRejectedEventAfterRestart() {
    gateway.refusedSources.add("canvas");
    try (LocalBuffer buffer = buffer("a")) {
      buffer.append(paint("1", "red"));
      Eventually.holds("rejected", () -> buffer.status().state() == State.REJECTED);
    }
    LocalBuffer again = buffer("a");
    assertThat(again.rejected()).hasSize(1);
    gateway.refusedSources.clear();
    again.retry();
    get(again.landed());
    assertThat(numbers(again.clientId(), again.bufferId())).containsExactly(1L);
  }

  @Test
  void eventsSentWhileTheirSourcesWereClosedAreShownOffline() {
    try (LocalBuffer buffer = buffer("a")) {
      buffer.source("canvas").close();
      buffer.source("hours", 0, (sum, event) -> sum + 1).close();
      buffer.append(paint("1", "red"));
      buffer.append(NewEvent.builder("hours", "Worked").build());
      get(buffer.landed());
    }
    LocalBuffer again = buffer("a");
    again.simulateOffline(true);

    assertThat(again.source("canvas").state()).containsOnlyKeys("1");
    assertThat(again.source("hours", 0, (sum, event) -> sum + 1).state()).isOne();
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void newSourceIsUsableWhileRequestsHang() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
      URI address = URI.create("http://127.0.0.1:" + silent.getLocalPort());
      LocalBuffer buffer = open(builder("a").gateway(address).requestTimeout(Duration.ofHours(1)));
      toClose.add(silent.accept());

      LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
      canvas.append(paint("1", "red"));

      assertThat(canvas.state()).containsOnlyKeys("1");
    }
  }

  @Test
  void deniedEventIsTriedOnceWithAFreshToken() {
    gateway.keys = true;
    gateway.refusedSources.addAll(List.of("canvas", "forbidden"));
    LocalBuffer buffer = buffer("a");
    Eventually.holds(() -> buffer.status().state() == State.ONLINE);
    gateway.onToken = () -> gateway.refusedSources.remove("canvas");

    buffer.append(paint("1", "red"));
    buffer.append(NewEvent.builder("forbidden", "Tried").build());

    assertThat(Eventually.value(buffer::rejected, all -> !all.isEmpty()))
        .map(RejectedEvent::clientSequence)
        .containsExactly(2L);
    assertThat(gateway.tokens).hasValue(3);

    gateway.onToken = gateway.refusedSources::clear;
    buffer.retry();
    get(buffer.landed());
  }

  @Test
  void splitsOversizedBatchAndRejectsOnlyOversizedEvent() {
    LocalBuffer buffer = buffer("a");
    buffer.simulateOffline(true);
    gateway.maxBodyBytes = 20_000;
    for (int i = 0; i < 20; i++) {
      buffer.append(
          NewEvent.builder("s", "T")
              .data("\"" + "x".repeat(i == 13 ? 30_000 : 3_000) + "\"")
              .build());
    }
    buffer.simulateOffline(false);
    Eventually.holds("rejected", () -> buffer.status().rejected() == 1);
    assertThat(buffer.rejected().get(0).clientSequence()).isEqualTo(14);
    buffer.discard(14);
    get(buffer.landed());
    assertThat(numbers(buffer.clientId(), buffer.bufferId()))
        .containsExactlyElementsOf(
            LongStream.rangeClosed(1, 20).filter(n -> n != 14).boxed().toList());
  }

  @Test
  void pushesAtMost500EventsPerBatchAndRetriesOnOverload() {
    LocalBuffer buffer = buffer("a");
    buffer.simulateOffline(true);
    List<CompletableFuture<Long>> saved = new ArrayList<>();
    for (int i = 0; i < 1_200; i++) {
      saved.add(buffer.appendAsync(paint("k" + i, "red")));
    }
    saved.forEach(LocalBufferTest::get);
    gateway.overloads.set(2);
    buffer.simulateOffline(false);
    get(buffer.landed());
    assertThat(gateway.overloads).hasValue(0);
    assertThat(gateway.runs).allMatch(size -> size <= 500);
    assertThat(numbers(buffer.clientId(), buffer.bufferId()))
        .containsExactlyElementsOf(LongStream.rangeClosed(1, 1_200).boxed().toList());
  }

  @Test
  void authenticatesWithKeyAndRenewsRevokedToken() {
    gateway.keys = true;
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    canvas.append(paint("1", "red"));
    get(buffer.landed());
    get(canvas.caughtUp());
    assertThat(buffer.clientId()).hasSize(43);
    int before = gateway.tokens.get();

    gateway.revokeTokens();
    gateway.endStreams("event: reauthenticate\ndata: {\"expires\":\"2026-11-21T00:00:00Z\"}");
    canvas.append(paint("1", "blue"));
    get(buffer.landed());
    log.append(paint("2", "green"));
    Eventually.holds("followed", () -> canvas.state().containsKey("2"));
    assertThat(gateway.tokens.get()).isGreaterThan(before);
    assertThat(buffer.status().rejected()).isZero();
  }

  @Test
  void logIdentityChangeMovesPendingEventsToNewBuffer() {
    LocalBuffer buffer = buffer("a");
    List<BufferMove> moves = new CopyOnWriteArrayList<>();
    buffer.onMove(moves::add);
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    for (int i = 1; i <= 4; i++) {
      canvas.append(paint("" + i, "red"));
    }
    get(buffer.landed());
    Eventually.holds("pulled", () -> canvas.view().position() == 4);
    String before = buffer.bufferId();
    buffer.simulateOffline(true);
    canvas.append(paint("5", "red"));
    canvas.append(paint("6", "red"));

    log.restore(2);
    log.append(paint("1", "restored"));
    buffer.simulateOffline(false);
    Eventually.holds("told", () -> moves.size() == 1);
    get(buffer.landed());

    assertThat(moves)
        .containsExactly(new BufferMove("LOG_IDENTITY_MISMATCH", before, buffer.bufferId(), 4, 0));
    assertThat(buffer.bufferId()).isNotEqualTo(before);
    assertThat(numbers(buffer.clientId(), before)).containsExactly(1L, 2L);
    assertThat(numbers(buffer.clientId(), buffer.bufferId())).containsExactly(1L, 2L, 3L, 4L);
    Eventually.holds("pulled anew", () -> canvas.view().position() == 7);
    assertThat(colours(canvas))
        .containsOnlyKeys("1", "2", "3", "4", "5", "6")
        .containsEntry("1", "\"restored\"");
    assertThat(buffer.logIdentity()).contains(log.identity());
  }

  @Test
  void eventsThatARestoreHasCutAreOfferedInsteadOfResent() {
    LocalBuffer buffer = buffer("a");
    List<BufferMove> moves = new CopyOnWriteArrayList<>();
    buffer.onMove(moves::add);
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    for (int i = 1; i <= 3; i++) {
      canvas.append(paint("" + i, "red"));
    }
    Eventually.holds("pulled", () -> canvas.view().position() == 3);
    canvas.close();
    buffer.append(paint("4", "red"));
    get(buffer.landed());
    buffer.simulateOffline(true);
    buffer.append(paint("2", "unsent"));

    log.cut(1, 2);
    buffer.simulateOffline(false);

    Eventually.holds("sent", () -> log.head() == 2 && moves.size() == 1);
    assertThat(log.events().get(1).data().toUtf8()).contains("unsent");
    assertThat(moves.get(0).lost()).isZero();
    assertThat(buffer.rejected())
        .extracting(one -> one.event().key() + " " + one.problem().code())
        .containsExactly("2 CUT_BY_RESTORE", "3 CUT_BY_RESTORE", "4 CUT_BY_RESTORE");
    assertThat(buffer.rejected().get(0).problem().rule()).isEmpty();

    buffer.retry();
    get(buffer.landed());
    assertThat(log.events()).extracting(Event::key).containsExactly("1", "2", "3", "4");
  }

  @Test
  void cutEventIsNotRetriedOverAValueFromAfterTheRestore() {
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    log.append(paint("1", "kept"));
    canvas.append(paint("1", "cut"));
    canvas.append(paint("2", "cut"));
    Eventually.holds("pulled", () -> canvas.view().position() == 3);
    get(buffer.landed());
    buffer.simulateOffline(true);

    log.cut(1, 3);
    log.append(paint("2", "newer"));
    buffer.simulateOffline(false);
    Eventually.holds(
        "pulled again", () -> buffer.rejected().size() == 2 && canvas.view().position() == 2);
    buffer.retry();
    get(buffer.landed());

    assertThat(log.events()).extracting(Event::key).containsExactly("1", "2", "1");
  }

  @Test
  void cutEventStaysWithheldThroughASecondRestoreUntilItsSourceIsErased() {
    LocalBuffer buffer = buffer("a");
    List<BufferMove> moves = new CopyOnWriteArrayList<>();
    buffer.onMove(moves::add);
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    log.append(paint("1", "kept"));
    canvas.append(paint("2", "cut"));
    Eventually.holds("pulled", () -> canvas.view().position() == 2);
    get(buffer.landed());
    buffer.simulateOffline(true);
    log.cut(1, 2);
    buffer.simulateOffline(false);
    Eventually.holds("offered", () -> moves.size() == 1 && buffer.rejected().size() == 1);

    buffer.simulateOffline(true);
    log.restore(1);
    buffer.simulateOffline(false);
    Eventually.holds("moved again", () -> moves.size() == 2 && canvas.view().position() == 1);
    assertThat(buffer.rejected())
        .extracting(one -> one.problem().code())
        .containsExactly("CUT_BY_RESTORE");

    log.append(
        NewEvent.builder("canvas", "_varve/ErasureNotice")
            .data("{\"versions\":[1],\"positions\":[1]}")
            .build());

    Eventually.holds("discarded", () -> buffer.rejected().isEmpty());
    assertThat(log.events()).extracting(Event::key).doesNotContain("2");
  }

  @Test
  void supersededEventIsNotResentAfterARestore() {
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    Eventually.holds("caught up", () -> canvas.view().caughtUp());
    gateway.losesPushResponses = true;
    canvas.append(paint("1", "red"));
    Eventually.holds("pulled", () -> canvas.view().position() == 1);
    log.append(paint("1", "corrected"));
    Eventually.holds("corrected", () -> canvas.view().position() == 2);
    buffer.simulateOffline(true);
    canvas.append(paint("2", "unsent"));

    log.restore(0);
    gateway.losesPushResponses = false;
    buffer.simulateOffline(false);

    Eventually.holds("sent", () -> log.head() > 0);
    assertThat(log.events()).extracting(Event::key).containsExactly("2");
    assertThat(buffer.rejected())
        .extracting(one -> one.problem().code())
        .containsExactly("SUPERSEDED");
  }

  @Test
  void divergedCloneContinuesUnderNewBufferId() throws Exception {
    try (LocalBuffer buffer = buffer("a")) {
      buffer.append(paint("1", "one"));
      get(buffer.landed());
    }
    Path copy = directory.resolve("copy");
    Files.createDirectory(copy);
    Files.copy(directory.resolve("a.mv.db"), copy.resolve("a.mv.db"));
    Files.copy(directory.resolve("a.key"), copy.resolve("a.key"));
    LocalBuffer original = buffer("a");
    original.simulateOffline(true);
    original.append(paint("2", "same"));
    original.append(paint("3", "original"));
    original.append(paint("4", "original"));
    original.simulateOffline(false);
    get(original.landed());

    LocalBuffer other = open(builder("a").directory(copy).gateway(gateway.uri()));
    List<BufferMove> moves = new CopyOnWriteArrayList<>();
    other.onMove(moves::add);
    other.simulateOffline(true);
    other.append(paint("2", "same"));
    other.append(paint("3", "copy"));
    other.append(paint("4", "copy"));
    other.simulateOffline(false);
    get(other.landed());

    Eventually.holds("told", () -> moves.size() == 1);
    assertThat(moves.get(0).reason()).isEqualTo("ORIGIN_DIVERGED");
    assertThat(moves.get(0).moved()).isEqualTo(2);
    assertThat(moves.get(0).lost()).isZero();
    assertThat(log.events().stream().map(event -> event.data().toUtf8()).toList())
        .containsExactly(
            "\"one\"", "\"same\"", "\"original\"", "\"original\"", "\"copy\"", "\"copy\"");
  }

  @Test
  void sequenceGapContinuesUnderNewBufferId() {
    LocalBuffer buffer = buffer("a");
    List<BufferMove> moves = new CopyOnWriteArrayList<>();
    buffer.onMove(moves::add);
    for (int i = 1; i <= 3; i++) {
      buffer.append(paint("" + i, "red"));
    }
    get(buffer.landed());
    String before = buffer.bufferId();
    log.forget(buffer.clientId(), before, 2);
    buffer.append(paint("4", "red"));
    get(buffer.landed());
    Eventually.holds("told", () -> moves.size() == 1);
    assertThat(moves)
        .containsExactly(new BufferMove("SEQUENCE_GAP", before, buffer.bufferId(), 1, 2));
    assertThat(numbers(buffer.clientId(), buffer.bufferId())).containsExactly(1L);
  }

  @Test
  void reloadsSourceAfterLogIsRestoredToEarlierPosition() {
    log.append(paint("1", "red"));
    log.append(paint("2", "red"));
    LocalBuffer buffer = buffer("a");
    LocalSource<Integer> count = buffer.source("canvas", 0, (n, event) -> n + 1);
    get(count.caughtUp());
    assertThat(count.state()).isEqualTo(2);
    buffer.simulateOffline(true);
    log.restore(1);
    buffer.simulateOffline(false);
    Eventually.holds("one", () -> count.view().equals(new LocalView<>(1, 0, 1, true)));
  }

  @Test
  void failsOverFromUnreachableOrStoppingGateway() {
    FakeGateway second = new FakeGateway(log, 2);
    toClose.add(second);
    LocalBuffer buffer = open(builder("a").gateway(UNREACHABLE, gateway.uri(), second.uri()));
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    canvas.append(paint("1", "red"));
    get(buffer.landed());
    get(canvas.caughtUp());

    gateway.endStreams("event: reconnect\ndata: {\"reason\":\"shutdown\"}");
    gateway.close();
    canvas.append(paint("2", "red"));
    get(buffer.landed());
    log.append(paint("3", "red"));
    Eventually.holds("followed", () -> canvas.state().size() == 3);
    assertThat(second.streams.get()).isPositive();
    assertThat(numbers(buffer.clientId(), buffer.bufferId())).containsExactly(1L, 2L);
  }

  @Test
  void loadsKeysAndEventsInPages() {
    gateway.pageSize = 7;
    for (int i = 0; i < 40; i++) {
      log.append(paint("k" + i, "red"));
    }
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> latest = buffer.source("canvas");
    get(latest.caughtUp());
    assertThat(latest.state()).hasSize(40);
    // More if opening the source aborted a first attempt.
    assertThat(gateway.latestReads.get()).isGreaterThanOrEqualTo(6);
    latest.close();
    LocalSource<Integer> count = buffer.source("canvas", 0, (n, event) -> n + 1);
    get(count.caughtUp());
    assertThat(count.state()).isEqualTo(40);
  }

  @Test
  void deniedSourceDoesNotBlockOtherSources() {
    gateway.unreadableSources.add("secret");
    LocalBuffer buffer = buffer("a");
    buffer.source("secret");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    log.append(paint("1", "red"));
    Eventually.holds("red", () -> canvas.state().containsKey("1"));
    Eventually.holds(
        "told",
        () ->
            buffer
                .status()
                .lastError()
                .map(LocalProblem::code)
                .equals(Optional.of("PERMISSION_DENIED")));
  }

  /** The client keeps retrying, and reports itself offline instead of failing its sources. */
  @Test
  void revokedClientStaysOfflineUntilReinstated() {
    LocalBuffer buffer = buffer("a");
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    get(canvas.caughtUp());
    Eventually.holds("online", () -> buffer.status().state() == State.ONLINE);

    gateway.revoked = true;
    gateway.endStreams("");
    Eventually.holds("refused", () -> gateway.refusals.get() > 0);
    Eventually.holds("offline", () -> buffer.status().state() == State.OFFLINE);
    int refusals = gateway.refusals.get();
    Eventually.holds(
        "asked for again",
        () -> {
          assertThat(buffer.status().state()).isEqualTo(State.OFFLINE);
          return gateway.refusals.get() > refusals + 5;
        });
    assertThat(buffer.status().lastError()).map(LocalProblem::code).contains("CLIENT_REVOKED");

    gateway.revoked = false;
    Eventually.holds("online again", () -> buffer.status().state() == State.ONLINE);
  }

  @Test
  void reducerExceptionFailsOnlyItsOwnSource() {
    log.append(NewEvent.builder("ledger", "Added").data("\"no number\"").build());
    LocalBuffer buffer = buffer("a");
    LocalSource<Integer> ledger = buffer.source("ledger", 0, LocalBufferTest::add);
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    get(ledger.caughtUp());
    assertThatThrownBy(ledger::state)
        .isInstanceOf(LocalBufferException.class)
        .hasMessageContaining("reduce failed at position 1 of ledger");
    canvas.append(paint("1", "red"));
    get(buffer.landed());
  }

  @Test
  void rejectsSecondOpenAndOpenWithAnotherKey() throws Exception {
    LocalBuffer buffer = buffer("a");
    assertThatThrownBy(() -> buffer("a"))
        .isInstanceOf(LocalBufferException.class)
        .hasMessageContaining("a.mv.db is already open in this process");
    buffer.close();
    buffer("a").close();
    KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
    generator.initialize(256);
    assertThatThrownBy(
            () -> open(builder("a").gateway(UNREACHABLE).keyPair(generator.generateKeyPair())))
        .isInstanceOf(LocalBufferException.class)
        .hasMessageContaining("belongs to client " + buffer.clientId());
    buffer("a");
  }

  @Test
  void newDirectoryExcludesOtherUsers() throws Exception {
    Path created = directory.resolve("new");
    open(builder("a").directory(created).gateway(UNREACHABLE));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(created)))
        .endsWith("---");
  }

  @Test
  void filesHaveOwnerOnlyPermissions() throws Exception {
    buffer("a");
    for (String file : List.of("a.key", "a.mv.db")) {
      assertThat(
              PosixFilePermissions.toString(Files.getPosixFilePermissions(directory.resolve(file))))
          .isEqualTo("rw-------");
    }
  }

  @Test
  void invalidUsageFailsWithSpecificErrors() throws Exception {
    LocalBuffer buffer = open(builder("a").gateway(UNREACHABLE).maxPending(2));
    LocalSource<Map<String, LocalEvent>> canvas = buffer.source("canvas");
    assertThatThrownBy(() -> canvas.append(NewEvent.builder("other", "T").build()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("event.source: 'other' is not this source, 'canvas'");
    assertThatThrownBy(() -> canvas.append(canvas.event("").build()))
        .hasMessageContaining("event.type: must not be empty");
    assertThatThrownBy(() -> canvas.append(canvas.event("T").data(new byte[4 << 20]).build()))
        .hasMessageContaining("the limit is 5242880");
    assertThatThrownBy(() -> buffer.source("canvas"))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("'canvas' is open already");
    canvas.append(paint("1", "red"));
    canvas.append(paint("2", "red"));
    assertThatThrownBy(() -> canvas.append(paint("3", "red")))
        .isInstanceOf(OverloadedException.class)
        .hasMessageContaining("maxPending: 2");
    CompletableFuture<Void> landed = buffer.landed();
    buffer.close();
    assertThat(landed).isCompletedExceptionally();
    assertThatThrownBy(() -> canvas.append(paint("3", "red")))
        .isInstanceOf(ClientClosedException.class);
    assertThatThrownBy(() -> LocalBuffer.builder().gateway(URI.create("ftp://x/")))
        .hasMessageContaining("gateway: must be http://");
    assertThatThrownBy(() -> LocalBuffer.builder().name(""))
        .hasMessageContaining("name: must be non-empty");
    assertThatThrownBy(() -> LocalBuffer.builder().open())
        .hasMessageContaining("gateway: at least one");
    KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
    rsa.initialize(1024);
    assertThatThrownBy(() -> open(builder("b").gateway(UNREACHABLE).keyPair(rsa.generateKeyPair())))
        .hasMessageContaining("keyPair: must be an EC key pair on P-256");
  }

  @Test
  void dropsExpiredKeysWhileConnected() {
    List.of("1", "2", "3").forEach(key -> log.append(paint(key, "red")));
    var canvas =
        open(builder("a").gateway(gateway.uri()).expiryInterval(Duration.ofNanos(1)))
            .source("canvas");
    get(canvas.caughtUp());
    int streams = gateway.streams.get();
    int loads = gateway.latestReads.get();

    for (List<String> left : List.of(List.of("2", "3"), List.of("3"))) {
      gateway.expiredUpToVersion = 3L - left.size();
      log.append(NewEvent.builder("other", "InPlaceOfAHeartbeat").build());
      Eventually.value(() -> List.copyOf(canvas.state().keySet()), left::equals);
    }
    assertThat(gateway.streams).hasValue(streams);
    assertThat(gateway.latestReads).hasValue(loads);
  }
}
