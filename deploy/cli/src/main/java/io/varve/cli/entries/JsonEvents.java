package io.varve.cli.entries;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.varve.client.NewEvent;
import io.varve.client.json.EventJson;
import io.varve.client.json.JsonSyntaxException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/** Makes events of the JSON of one entry. */
final class JsonEvents {
  private static final JsonFactory JSON = new JsonFactory();

  private final boolean recordedAsOccurred;

  /**
   * @param recordedAsOccurred whether an event that says when it was recorded, and not when it
   *     occurred, occurred then
   */
  JsonEvents(boolean recordedAsOccurred) {
    this.recordedAsOccurred = recordedAsOccurred;
  }

  /** What an entry says. */
  Entry.Content content(Supplier<String> json) {
    return new Entry.Content() {
      @Override
      public Optional<NewEvent> event() {
        return read(json.get());
      }

      @Override
      public Optional<Instant> recorded() {
        return JsonEvents.recorded(json.get());
      }
    };
  }

  private Optional<NewEvent> read(String json) {
    try {
      NewEvent event = EventJson.read(json);
      if (!recordedAsOccurred || event.occurred().isPresent()) {
        return Optional.of(event);
      }
      return Optional.of(occurred(event, recorded(json)));
    } catch (JsonSyntaxException e) {
      throw new EntryException(e.getMessage());
    }
  }

  private static NewEvent occurred(NewEvent event, Optional<Instant> time) {
    return new NewEvent(
        event.source(),
        event.type(),
        event.sourceType(),
        event.streamType(),
        event.streamId(),
        event.tags(),
        event.key(),
        event.tombstone(),
        event.data(),
        event.contentType(),
        event.metadata(),
        time,
        event.id());
  }

  private static Optional<Instant> recorded(String event) {
    try (JsonParser in = JSON.createParser(event)) {
      in.nextToken();
      while (in.nextToken() == JsonToken.FIELD_NAME) {
        boolean found = in.currentName().equals("recorded");
        in.nextToken();
        if (found) {
          return Optional.of(Instant.parse(in.getText()));
        }
        in.skipChildren();
      }
      return Optional.empty();
    } catch (DateTimeException e) {
      throw new EntryException(
          "field 'recorded' must be a time such as 2026-11-21T10:15:30.123456Z");
    } catch (IOException e) {
      // It has been read before, and a String does not fail.
      throw new UncheckedIOException(e);
    }
  }
}
