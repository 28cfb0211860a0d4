package io.varve.client.localfirst;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FieldEraserTest {
  private static final String NAME = "{\"data\":[\"/name\"],\"tagNames\":[\"payee\"]}";
  private static final NewEvent ADA = paid("\"Ada\"").tag("payee:ada").build();
  private static final NewEvent BOB = paid("\"Bob\"").tag("payee:bob").build();
  private static final NewEvent ERASED = paid("null").build();

  private final FakeLog log = new FakeLog();
  private BufferStore store;
  private BufferState state;

  @BeforeEach
  void openBuffer(@TempDir Path directory) {
    store = BufferStore.open(directory.resolve("buffer"), "client");
    state = BufferState.open(store, "client", 10);
  }

  @AfterEach
  void closeBuffer() {
    store.close();
  }

  /** A tag without a colon has no name. */
  private static NewEvent.Builder paid(String name) {
    return NewEvent.builder("s", "Paid").key("k").tag("payee").data("{\"name\":" + name + "}");
  }

  private Event notice(long position, String fields) {
    String data = "{\"redacted\":[{\"position\":" + position + "}],\"fields\":" + fields + "}";
    log.append(NewEvent.builder("s", "_varve/ErasureNotice").data(data).build());
    return log.events().get((int) log.head() - 1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          /a        | {"a":"x","b":{"a":1},"a":[{}],"c":1.10} | {"a":null,"b":{"a":1},"a":null,"c":1.10}
          /a/*/b    | {"a":[{"b":1},{},7,{"b":{"b":[]}}]}     | {"a":[{"b":null},{},7,{"b":null}]}
          /*        | {"a":true,"":[]}                        | {"a":null,"":null}
          /1        | [[0,1],"b",12345678901234567890]        | [[0,1],null,12345678901234567890]
          /a~1b/~01 | {"a/b":{"~1":1,"/":"é"}}                | {"a/b":{"~1":null,"/":"é"}}
          /a/b      | {"a":"b"}                               | {"a":"b"}
          """)
  void onlyValuesAtAPointerChange(String pointer, String before, String after) {
    String fields = "{\"data\":[\"%s\"],\"metadata\":[\"%s\"]}".formatted(pointer, pointer);
    FieldEraser eraser = new FieldEraser(FieldErasureNotice.of(notice(1, fields)).orElseThrow());

    NewEvent erased =
        eraser.erase(NewEvent.builder("s", "T").data(before).metadata(Bytes.utf8(before)).build());

    assertThat(erased.data().toUtf8()).isEqualTo(after);
    assertThat(erased.metadata().toUtf8()).isEqualTo(after);
    assertThat(FieldEraser.mayBeErasedFrom(Bytes.utf8(before), erased.data())).isTrue();
    assertThat(FieldEraser.mayBeErasedFrom(erased.data(), Bytes.utf8(before)))
        .isEqualTo(before.equals(after));
  }

  /** The log has the events with their nulls, but the buffer has no response to its push. */
  private void sendUnanswered(NewEvent... events) {
    for (NewEvent event : events) {
      state.outbox().append(event);
      NewEvent logged = event.equals(ADA) ? ERASED : event;
      log.push("client", store.bufferId(), List.of(new FakeLog.Element(log.head() + 1, logged)));
    }
    var _ = state.outbox().sending(state.outbox().nextRun(10, 1 << 20));
  }

  private <S> LocalSourceState<S> open(Fold<S> fold) {
    var source = new LocalSourceState<>("s", state.sources().number("s", fold.kind()), fold);
    state.sources().open(source);
    return source;
  }

  private static Pulled.Recorded recorded(Event event) {
    return new Pulled.Recorded(event, EventJson.write(event));
  }

  private void pull(Pulled item) {
    state.sources().pulled(log.identity(), Set.of("s"), List.of(item));
  }

  private List<NewEvent> queued() {
    return state.outbox().nextRun(10, 1 << 20).events().stream().map(EventJson::read).toList();
  }

  private void restoreEmptyLog() {
    log.restore(0);
    RestoredBuffer empty = new RestoredBuffer(0, 0, 0, Optional.empty(), Set.of());
    var _ = state.moving().changeLog(log.identity(), Map.of(store.bufferId(), empty));
  }

  @Test
  void unansweredEventLosesItsFieldsButThoseBeforeItDoNot() {
    var source = open(new LatestFold());
    sendUnanswered(BOB, ADA);

    pull(new Pulled.Latest(List.of(recorded(log.events().get(1))), 2));
    pull(recorded(notice(2, NAME)));

    assertThat(source.view().pending()).isZero();
    assertThat(queued()).containsExactly(BOB, ERASED);
  }

  /** Pulls an own event that has left the queue, and then these of another writer. */
  private void pullOwnEvent(NewEvent... others) {
    var _ = open(new ReduceFold<>(0, (count, event) -> count + 1));
    log.push("client", store.bufferId(), List.of(new FakeLog.Element(1, ADA)));
    List.of(others).forEach(log::append);
    log.events().forEach(event -> pull(recorded(event)));
  }

  @Test
  void eventIsResentWithoutItsErasedFields() {
    pullOwnEvent();
    pull(recorded(notice(1, NAME)));

    restoreEmptyLog();

    assertThat(queued()).containsExactly(ERASED);
  }

  @Test
  void supersededEventThatARestoreHasLostLosesTheFields() {
    pullOwnEvent(BOB);
    restoreEmptyLog();

    log.append(ERASED);
    pull(recorded(notice(1, NAME)));

    assertThat(state.outbox().rejected()).map(RejectedEvent::event).containsExactly(ERASED);
  }
}
