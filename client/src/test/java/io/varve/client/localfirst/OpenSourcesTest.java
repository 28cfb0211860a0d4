package io.varve.client.localfirst;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.json.EventJson;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OpenSourcesTest {
  private final FakeLog log = new FakeLog();

  @Test
  void whatFollowsASnapshotDoesNotReplaceTheNewerEventsOfItsLaterPages(@TempDir Path directory) {
    log.append(NewEvent.builder("s", "First").key("k").build());
    log.append(NewEvent.builder("s", "Older").key("k").build());
    log.append(NewEvent.builder("s", "Removed").key("k").tombstone(true).build());
    log.append(NewEvent.builder("s", "Newest").key("k").build());
    try (BufferStore store = BufferStore.open(directory.resolve("buffer"), "client")) {
      OpenSources sources = Ledger.open(store, "client", 1).sources();
      SourceState<Map<String, LocalEvent>> source = open(sources);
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

  /** The push's answer is still to come, so only the log tells that they have landed. */
  @Test
  void anOwnEventOnALaterPageLeavesThoseOnTopThatTheFirstPageIsOlderThan(@TempDir Path directory) {
    try (BufferStore store = BufferStore.open(directory.resolve("buffer"), "client")) {
      Ledger ledger = Ledger.open(store, "client", 3);
      OpenSources sources = ledger.sources();
      SourceState<Map<String, LocalEvent>> source = open(sources);
      for (NewEvent event :
          List.of(
              NewEvent.builder("s", "Old").key("a").build(),
              NewEvent.builder("s", "New").key("a").build(),
              NewEvent.builder("s", "Other").key("b").build())) {
        ledger.outbox().append(event);
        log.append(event);
      }
      String buffer = ledger.identity().bufferId();

      Pulled snapshot = new Pulled.Latest(List.of(own(1, buffer), own(3, buffer)), 1);
      for (Pulled next : List.of(snapshot, own(2, buffer), own(3, buffer))) {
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

  /** The event at a position, as this client's of the same number. */
  private Pulled.Recorded own(int position, String bufferId) {
    Event plain = log.events().get(position - 1);
    Event event =
        new Event(
            plain.position(),
            plain.source(),
            plain.version(),
            plain.type(),
            plain.sourceType(),
            plain.streamType(),
            plain.streamId(),
            plain.tags(),
            plain.key(),
            plain.tombstone(),
            plain.data(),
            plain.contentType(),
            plain.metadata(),
            plain.occurred(),
            plain.recorded(),
            plain.id(),
            "client",
            bufferId,
            position);
    return new Pulled.Recorded(event, EventJson.write(event));
  }

  private static SourceState<Map<String, LocalEvent>> open(OpenSources sources) {
    LatestFold fold = new LatestFold();
    SourceState<Map<String, LocalEvent>> source =
        new SourceState<>("s", sources.number("s", fold.kind()), fold);
    sources.open(source);
    return source;
  }

  private Pulled.Recorded at(int position) {
    Event event = log.events().get(position - 1);
    return new Pulled.Recorded(event, EventJson.write(event));
  }
}
