package io.varve.client.internal.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.varve.client.AppendRequest;
import io.varve.client.Bytes;
import io.varve.client.NewEvent;
import io.varve.client.Origin;
import io.varve.client.Tracing;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Reads and writes {@code traceparent} in event metadata. The written bytes depend only on the
 * events and the traceparent, and must stay the same across releases and clients: the log compares
 * a retry with its first attempt.
 */
public final class TraceMetadata {

  private static final String FIELD = "traceparent";
  private static final JsonFactory JSON = new JsonFactory();

  /** The log's default limit. */
  private static final int MAX_METADATA_BYTES = 16 << 10;

  /** Leaves space within the log's 4 MiB for framing, conditions and 4,096 traceparents. */
  private static final int MAX_CONTENT_BYTES = 3 << 20;

  private TraceMetadata() {}

  /** Returns the traceparent to write into a request's events; empty for none. */
  public static String choose(AppendRequest request, Tracing tracing) {
    if (request.identity() instanceof AppendRequest.Explicit explicit) {
      return explicit.appendId().traceparent();
    }
    // A device resends its events, and copies must equal their originals.
    return request.identity() instanceof Origin || request.recorded().isPresent()
        ? ""
        : tracing.traceparent();
  }

  /** Adds a traceparent to each event that can take one, also those of timers. */
  public static AppendRequest inject(AppendRequest request, String traceparent) {
    if (traceparent.isEmpty()
        || Stream.concat(
                    request.events().stream(),
                    request.timers().stream().flatMap(timer -> timer.newEvent().stream()))
                .mapToLong(TraceMetadata::contentBytes)
                .sum()
            > MAX_CONTENT_BYTES) {
      return request;
    }
    UnaryOperator<NewEvent> inject =
        event -> event.toBuilder().metadata(inject(event.metadata(), traceparent)).build();
    return new AppendRequest(
        request.events().stream().map(inject).toList(),
        request.conditions(),
        request.identity(),
        request.deadline(),
        request.recorded(),
        request.reaction(),
        request.timers().stream().map(timer -> timer.mapEvent(inject)).toList(),
        request.shares());
  }

  /** Splices the text, because rewriting it could change numbers, escapes and spacing. */
  private static Bytes inject(Bytes metadata, String traceparent) {
    Bytes object = metadata.isEmpty() ? Bytes.utf8("{}") : metadata;
    Optional<Map<String, String>> members = members(object);
    if (members.isEmpty() || members.get().containsKey(FIELD)) {
      return metadata;
    }
    String member = (members.get().isEmpty() ? "\"" : ",\"") + FIELD + "\":\"" + traceparent + "\"";
    StringBuilder text = new StringBuilder(object.toUtf8());
    return object.size() + member.length() > MAX_METADATA_BYTES
        ? metadata
        : Bytes.utf8(text.insert(text.lastIndexOf("}"), member).toString());
  }

  /** Returns the unvalidated traceparent; empty if there is none. */
  public static String read(Bytes metadata) {
    return members(metadata).orElse(Map.of()).getOrDefault(FIELD, "");
  }

  /**
   * Returns the first token of each top-level member; empty unless the bytes are one JSON object in
   * UTF-8.
   */
  private static Optional<Map<String, String>> members(Bytes metadata) {
    try (JsonParser json =
        JSON.createParser(UTF_8.newDecoder().decode(metadata.asByteBuffer()).toString())) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return Optional.empty();
      }
      Map<String, String> members = new HashMap<>();
      for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
        json.nextToken();
        members.put(name, json.getText());
        json.skipChildren();
      }
      return json.nextToken() == null ? Optional.of(members) : Optional.empty();
    } catch (IOException notJson) {
      return Optional.empty();
    }
  }

  private static long contentBytes(NewEvent event) {
    String names =
        String.join(
            "",
            event.source(),
            event.type(),
            event.sourceType(),
            event.streamType(),
            event.streamId(),
            event.key(),
            event.contentType(),
            event.id(),
            String.join("", event.tags()));
    return (long) names.getBytes(UTF_8).length + event.data().size() + event.metadata().size();
  }
}
