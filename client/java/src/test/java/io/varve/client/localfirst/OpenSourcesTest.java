package io.varve.client.localfirst;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import io.varve.sources.Intents;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OpenSourcesTest {
  private final FakeLog log = new FakeLog();

  @Test
  void replayAfterSnapshotKeepsNewerEventsFromLaterPages(@TempDir Path directory) {
    log.append(NewEvent.builder("s", "First").key("k").build());
    log.append(NewEvent.builder("s", "Older").key("k").build());
    log.append(NewEvent.builder("s", "Removed").key("k").tombstone(true).build());
    log.append(NewEvent.builder("s", "Newest").key("k").build());
    try (BufferStore store = BufferStore.open(directory.resolve("buffer"), "client")) {
      OpenSources sources = BufferState.open(store, "client", 1).sources();
      LocalSourceState<Map<String, LocalEvent>> source = open(sources);
      sources.pulled(log.identity(), Set.of("s"), List.of(new Pulled.Latest(List.of(at(4)), 1)));

      for (int position = 2; position <= 4; position++) {
        sources.pulled(log.identity(), Set.of("s"), List.of(at(position)));

        assertThat(source.position()).isEqualTo(position);
        assertThat(source.view().state().values()).map(LocalEvent::type).containsExactly("Newest");
        sources.close(source);
        source = open(sources);
        assertThat(source.view().state().values()).map(LocalEvent::type).containsExactly("Newest");
      }
    }
  }

  /** The push is unacknowledged, so only the pulled events show that it has committed. */
  @Test
  void ownEventOnLaterPageKeepsPendingEventsNewerThanSnapshot(@TempDir Path directory) {
    try (BufferStore store = BufferStore.open(directory.resolve("buffer"), "client")) {
      BufferState bufferState = BufferState.open(store, "client", 3);
      OpenSources sources = bufferState.sources();
      LocalSourceState<Map<String, LocalEvent>> source = open(sources);
      for (NewEvent event :
          List.of(
              NewEvent.builder("s", "Old").key("a").build(),
              NewEvent.builder("s", "New").key("a").build(),
              NewEvent.builder("s", "Other").key("b").build())) {
        bufferState.outbox().append(event);
        log.push(
            "client",
            bufferState.identity().bufferId(),
            List.of(new FakeLog.Element(log.head() + 1, event)));
      }

      Pulled snapshot = new Pulled.Latest(List.of(at(1), at(3)), 1);
      for (Pulled next : List.of(snapshot, at(2), at(3))) {
        sources.pulled(log.identity(), Set.of("s"), List.of(next));
        assertThat(source.view().state().values())
            .map(LocalEvent::type)
            .containsExactly("New", "Other");
        sources.close(source);
        source = open(sources);
        assertThat(source.view().state().values())
            .map(LocalEvent::type)
            .containsExactly("New", "Other");
      }
      assertThat(source.view().pending()).isZero();
    }
  }

  @Test
  void acceptedIntentOfAClosedSourceIsShownUntilTheSourceIsPulled(@TempDir Path directory) {
    StoredIntent intent = IntentTracker.draft(NewEvent.builder("s", "Wished").key("a").build(), "");
    String verdicts = Intents.VERDICT_SOURCES + "client";
    log.append(NewEvent.builder("s", "Decided").key("a").build());
    log.append(NewEvent.builder(verdicts, Intents.ACCEPTED).key(intent.id).data("{}").build());
    try (BufferStore store = BufferStore.open(directory.resolve("buffer"), "client")) {
      OpenSources sources = BufferState.open(store, "client", 1).sources();
      sources.intents().add(intent);
      sources.close(open(sources));
      sources.openVerdicts();
      sources.pulled(log.identity(), Set.of(verdicts), List.of(at(2)));

      OpenSources restarted = BufferState.open(store, "client", 1).sources();
      LocalSourceState<Map<String, LocalEvent>> source = open(restarted);
      assertThat(source.view().state().values()).map(LocalEvent::type).containsExactly("Wished");

      restarted.pulled(log.identity(), Set.of("s"), List.of(at(1), new Pulled.UpTo(2, true)));
      assertThat(source.view().state().values()).map(LocalEvent::type).containsExactly("Decided");
    }
  }

  @Test
  void intentStaysVisibleWhenLaterSnapshotPageHasOneOfItsEvents(@TempDir Path directory) {
    StoredIntent intent = IntentTracker.draft(NewEvent.builder("s", "Wished").key("a").build(), "");
    log.append(NewEvent.builder("s", "Old").key("a").build());
    log.append(NewEvent.builder("s", "Decided").key("a").tag(Intents.TAG + intent.id).build());
    log.append(NewEvent.builder("s", "Other").key("b").tag(Intents.TAG + intent.id).build());
    try (BufferStore store = BufferStore.open(directory.resolve("buffer"), "client")) {
      OpenSources sources = BufferState.open(store, "client", 1).sources();
      sources.intents().add(intent);
      LocalSourceState<Map<String, LocalEvent>> source = open(sources);

      sources.pulled(
          log.identity(), Set.of("s"), List.of(new Pulled.Latest(List.of(at(1), at(3)), 1)));
      assertThat(source.view().state().values())
          .map(LocalEvent::type)
          .containsExactly("Wished", "Other");

      sources.pulled(log.identity(), Set.of("s"), List.of(at(2)));
      assertThat(source.view().state().values())
          .map(LocalEvent::type)
          .containsExactly("Decided", "Other");
    }
  }

  @Test
  void erasureNoticeRemovesEventsAndVerdictsUpToItsVersion(@TempDir Path directory) {
    StoredIntent intent = IntentTracker.draft(NewEvent.builder("other", "Wished").build(), "");
    String verdicts = Intents.VERDICT_SOURCES + "client";
    log.append(NewEvent.builder("s", "T").key("erased").build());
    log.append(NewEvent.builder("s", "T").key("stays").build());
    log.append(NewEvent.builder(verdicts, Intents.ACCEPTED).key(intent.id).build());
    for (String name : List.of("s", verdicts)) {
      log.append(
          NewEvent.builder(name, "_varve/ErasureNotice")
              .data("{\"versions\":[],\"positions\":[],\"upToVersion\":1}")
              .build());
    }
    try (BufferStore store = BufferStore.open(directory.resolve("buffer"), "client")) {
      OpenSources sources = BufferState.open(store, "client", 1).sources();
      sources.intents().add(intent);
      sources.openVerdicts();
      var source = open(sources);

      sources.pulled(log.identity(), Set.of("s", verdicts), List.of(at(1), at(2), at(3), at(4)));
      assertThat(source.view().state()).containsOnlyKeys("stays");
      assertThat(open(sources).view().state()).containsOnlyKeys("stays");
      assertThat(sources.intents().all()).hasSize(1);

      sources.pulled(log.identity(), Set.of(verdicts), List.of(at(5)));
      assertThat(sources.intents().all()).isEmpty();
    }
  }

  private static LocalSourceState<Map<String, LocalEvent>> open(OpenSources sources) {
    LatestFold fold = new LatestFold();
    LocalSourceState<Map<String, LocalEvent>> source =
        new LocalSourceState<>("s", sources.number("s", fold.kind()), fold);
    sources.open(source);
    return source;
  }

  private Pulled.Recorded at(int position) {
    Event event = log.events().get(position - 1);
    return new Pulled.Recorded(event, EventJson.write(event));
  }

  @Test
  void requeueBypassesPendingLimit(@TempDir Path directory) {
    NewEvent event = NewEvent.builder("s", "Wished").build();
    try (BufferStore store = BufferStore.open(directory.resolve("buffer"), "client")) {
      Outbox outbox = BufferState.open(store, "client", 1).outbox();
      outbox.append(event);

      outbox.requeue(event);

      assertThat(outbox.nextRun(10, 1 << 20).events()).hasSize(2);
    }
  }
}
