package io.varve.node.schemas;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaScope;
import io.varve.sources.LogNames;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LatestPage;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Schemas and modes as they stand in {@link OwnSource#SCHEMAS}. A <i>scope</i> is a log's name, or
 * a prefix of names and {@code *}. The key of a mode is {@code SCOPE mode}, that of a schema {@code
 * SCOPE schema TYPE GENERATION}. Thread-safe.
 */
final class SchemaLog {

  static final String SOURCE = OwnSource.SCHEMAS.source();

  private static final String ADDED = "SchemaAdded";
  private static final String MODE_SET = "SchemaModeSet";
  private static final String MODE_PREFIX = "SCHEMA_MODE_";
  private static final int PAGE_EVENTS = 1_000;
  private static final int PAGE_BYTES = 1 << 20;

  /** A registered schema. */
  record Entry(String scope, String type, int generation, StoredEvent event) {}

  /**
   * Some of a scope's schemas.
   *
   * @param lastKey where the next page begins; empty = this is the last
   */
  record Page(List<Entry> entries, Optional<String> lastKey) {}

  private final LogReader defaultLog;

  SchemaLog(LogReader defaultLog) {
    this.defaultLog = defaultLog;
  }

  static String scope(SchemaScope scope) {
    return scope.getLogPrefix().isEmpty() ? scopeOfLog(scope.getLog()) : scope.getLogPrefix() + "*";
  }

  static String scopeOfLog(String log) {
    return log.isEmpty() ? LogNames.DEFAULT : log;
  }

  static SchemaScope message(String scope) {
    return scope.endsWith("*")
        ? SchemaScope.newBuilder().setLogPrefix(scope.replace("*", "")).build()
        : SchemaScope.newBuilder().setLog(scope).build();
  }

  /** The scopes that include a scope, the widest first and itself last. */
  static List<String> including(String scope) {
    Set<String> scopes = new LinkedHashSet<>();
    for (int end = 1; end <= scope.length(); end++) {
      if (LogNames.isPrefix(scope.substring(0, end))) {
        scopes.add(scope.substring(0, end) + "*");
      }
    }
    scopes.add(scope);
    return List.copyOf(scopes);
  }

  /** Rises with every change; 0 = there has been none. */
  long revision() {
    return defaultLog.version(SOURCE);
  }

  /** The mode that holds for a scope: that of the narrowest one that has a mode. */
  SchemaMode mode(String scope) {
    return including(scope).stream()
        .map(this::ownMode)
        .filter(mode -> mode != SchemaMode.SCHEMA_MODE_UNSPECIFIED)
        .reduce(SchemaMode.SCHEMA_MODE_ENFORCE, (wider, narrower) -> narrower);
  }

  SchemaMode ownMode(String scope) {
    return newest(scope + " mode", MODE_SET)
        .map(event -> StrictJson.read(event.data()).path("mode").asText())
        .map(word -> SchemaMode.valueOf(MODE_PREFIX + Ascii.toUpperCase(word)))
        .orElse(SchemaMode.SCHEMA_MODE_UNSPECIFIED);
  }

  /** The record of a schema that was registered for exactly this scope. */
  Optional<StoredEvent> find(String scope, String type, int generation) {
    return newest(key(scope, type, generation), ADDED);
  }

  private Optional<StoredEvent> newest(String key, String type) {
    return defaultLog.event(defaultLog.newestOfKey(SOURCE, key)) instanceof StoredEvent event
            && isOurs(event, type)
        ? Optional.of(event)
        : Optional.empty();
  }

  /** Others may have written to the source before it was kept for the cluster. */
  private static boolean isOurs(StoredEvent event, String type) {
    return event.type().equals(type) && !event.hasFirstFormat();
  }

  /** The schemas of exactly this scope whose keys are greater than one; "" = from the first. */
  Page page(String scope, String afterKey) {
    return page(scope, "", afterKey);
  }

  private Page page(String scope, String typePrefix, String afterKey) {
    String start = scope + " schema ";
    LatestPage page =
        defaultLog.latest(SOURCE, start + typePrefix, afterKey, PAGE_EVENTS, PAGE_BYTES);
    List<Entry> entries = new ArrayList<>();
    for (StoredEvent event : page.events()) {
      if (isOurs(event, ADDED)) {
        String key = event.key();
        int blank = key.lastIndexOf(' ');
        entries.add(
            new Entry(
                scope,
                key.substring(start.length(), blank),
                Integer.parseInt(key.substring(blank + 1)),
                event));
      }
    }
    return new Page(entries, page.lastKey());
  }

  /** Visits the schemas of exactly this scope whose types begin with a prefix. */
  void forEach(String scope, String typePrefix, Consumer<Entry> visitor) {
    for (Optional<String> after = Optional.of(""); after.isPresent(); ) {
      Page page = page(scope, typePrefix, after.get());
      page.entries().forEach(visitor);
      after = page.lastKey();
    }
  }

  /** The document of the record at a position. */
  JsonNode document(long position) {
    return StrictJson.read(defaultLog.event(position).orThrow().data());
  }

  static NewEvent added(String scope, String type, int generation, JsonNode document) {
    return event(key(scope, type, generation), ADDED).setData(StrictJson.write(document)).build();
  }

  static NewEvent modeSet(String scope, SchemaMode mode) {
    if (mode == SchemaMode.SCHEMA_MODE_UNSPECIFIED) {
      return event(scope + " mode", "SchemaModeRemoved").setTombstone(true).build();
    }
    String word = Ascii.toLowerCase(mode.name().substring(MODE_PREFIX.length()));
    return event(scope + " mode", MODE_SET)
        .setData(ByteString.copyFromUtf8("{\"mode\":\"" + word + "\"}"))
        .build();
  }

  private static NewEvent.Builder event(String key, String type) {
    return NewEvent.newBuilder().setSource(SOURCE).setType(type).setKey(key);
  }

  private static String key(String scope, String type, int generation) {
    return scope + " schema " + type + " " + generation;
  }
}
