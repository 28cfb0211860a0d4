package io.varve.client.aggregates;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.NopAnnotationIntrospector;
import io.varve.client.internal.aggregates.IncompleteSnapshotException;
import io.varve.client.serialization.JsonEventSerializer;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/** Converts states to and from JSON, and detects that their class has changed. */
final class SnapshotJson {
  private static final ObjectMapper JSON = mapper();

  private SnapshotJson() {}

  private static ObjectMapper mapper() {
    ObjectMapper mapper =
        JsonEventSerializer.standardMapper()
            .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
    return mapper.setConfig(
        mapper.getSerializationConfig().withInsertedAnnotationIntrospector(new IncludeNulls()));
  }

  static String write(Object state, Class<?> type) throws IOException {
    String json = JSON.writeValueAsString(state);
    if (!state.equals(JSON.readValue(json, type))) {
      throw new IOException(
          type.getName()
              + " does not equal itself after a round trip through JSON: it needs an equals method that compares its fields");
    }
    return json;
  }

  static <S> Snapshot<S> read(Snapshot<String> stored, Class<S> type) throws IOException {
    S state = JSON.readValue(stored.state(), type);
    Snapshot<S> snapshot =
        new Snapshot<>(
            state, stored.version(), stored.position(), stored.logIdentity(), stored.foldVersion());
    Map<String, Integer> found = countFields(stored.state());
    Map<String, Integer> missing = countFields(JSON.writeValueAsString(state));
    missing.entrySet().removeIf(field -> field.getValue() <= found.getOrDefault(field.getKey(), 0));
    if (!missing.isEmpty()) {
      throw new IncompleteSnapshotException(snapshot, missing.keySet());
    }
    return snapshot;
  }

  /** Counts names at any depth. Comparing trees would depend on the order of a set's elements. */
  private static Map<String, Integer> countFields(String json) throws IOException {
    Map<String, Integer> counts = new HashMap<>();
    try (JsonParser parser = JSON.createParser(json)) {
      while (parser.nextToken() != null) {
        if (parser.hasToken(JsonToken.FIELD_NAME)) {
          counts.merge(parser.currentName(), 1, Integer::sum);
        }
      }
    }
    return counts;
  }

  /** Writes every field, whatever its annotations, so that null differs from missing. */
  private static final class IncludeNulls extends NopAnnotationIntrospector {
    private static final long serialVersionUID = 1L;

    @Override
    public JsonInclude.Value findPropertyInclusion(Annotated property) {
      return JsonInclude.Value.construct(JsonInclude.Include.ALWAYS, JsonInclude.Include.ALWAYS);
    }
  }
}
