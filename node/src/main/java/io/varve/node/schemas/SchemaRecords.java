package io.varve.node.schemas;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.varve.node.records.RawRecord;
import io.varve.node.records.SystemRecords;
import io.varve.node.records.SystemRecords.OnMalformed;
import io.varve.node.schemas.SchemaRequests.Offered;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaScope;
import io.varve.sources.LogNames;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Stores schemas and modes in {@link SystemSource#SCHEMAS}. A <i>scope</i> is a log name, or a
 * prefix followed by {@code *}. A mode's key is {@code SCOPE mode}; a schema's is {@code SCOPE
 * schema TYPE GENERATION}. Thread-safe.
 */
final class SchemaRecords {

  static final SystemRecords<Entry> SCHEMAS =
      new SystemRecords<>(
          SystemSource.SCHEMAS.source(), OnMalformed.FAIL, SchemaRecords::decodeSchema);
  private static final SystemRecords<SchemaMode> MODES =
      new SystemRecords<>(
          SystemSource.SCHEMAS.source(), OnMalformed.FAIL, SchemaRecords::decodeMode);

  private static final String ADDED = "SchemaAdded";
  private static final String MODE_SET = "SchemaModeSet";
  private static final String MODE_PREFIX = "SCHEMA_MODE_";

  /** The metadata of a schema's record in that dialect. Records in the dialect RE2 have none. */
  private static final ByteString ECMASCRIPT =
      ByteString.copyFromUtf8("{\"dialect\":\"ecmascript\"}");

  /** A registered schema. */
  record Entry(String scope, String type, int generation, RawRecord event) {}

  private final LogReader defaultLog;

  SchemaRecords(LogReader defaultLog) {
    this.defaultLog = defaultLog;
  }

  static String scope(SchemaScope scope) {
    return scope.getLogPrefix().isEmpty()
        ? LogNames.decode(scope.getLog())
        : scope.getLogPrefix() + "*";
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

  /** Starts at 0 and increases with every change. */
  long revision() {
    return SCHEMAS.version(defaultLog);
  }

  /** The effective mode, from the narrowest enclosing scope that sets one. */
  SchemaMode mode(String scope) {
    return including(scope).stream()
        .map(this::ownMode)
        .filter(mode -> mode != SchemaMode.SCHEMA_MODE_UNSPECIFIED)
        .reduce(SchemaMode.SCHEMA_MODE_ENFORCE, (wider, narrower) -> narrower);
  }

  SchemaMode ownMode(String scope) {
    return MODES.get(defaultLog, scope + " mode").orElse(SchemaMode.SCHEMA_MODE_UNSPECIFIED);
  }

  /** The record of a schema that was registered for exactly this scope. */
  Optional<RawRecord> find(String scope, String type, int generation) {
    return SCHEMAS.get(defaultLog, key(scope, type, generation)).map(Entry::event);
  }

  /** Like {@link #find}, but only if the record has the same document. */
  Optional<RawRecord> findUnchanged(String scope, Offered schema) {
    return find(scope, schema.type(), schema.generation())
        .filter(found ->
            SchemaJsonReader.isSame(SchemaJsonReader.read(found.data()), schema.document()));
  }

  /** The schemas of exactly this scope that follow a key; "" = from the first. */
  SystemRecords.Page<Entry> page(String scope, String afterKey) {
    return SCHEMAS.page(defaultLog, scope + " schema ", afterKey);
  }

  /** The schemas of exactly this scope whose types begin with a prefix. */
  Stream<Entry> all(String scope, String typePrefix) {
    return SCHEMAS.all(defaultLog, scope + " schema " + typePrefix);
  }

  private static Optional<SchemaMode> decodeMode(RawRecord event) {
    if (!event.type().equals(MODE_SET) || event.hasFirstFormat()) {
      return Optional.empty();
    }
    String word = SchemaJsonReader.read(event.data()).path("mode").asString("");
    return Optional.of(SchemaMode.valueOf(MODE_PREFIX + Ascii.toUpperCase(word)));
  }

  private static Optional<Entry> decodeSchema(RawRecord event) {
    if (!event.type().equals(ADDED) || event.hasFirstFormat()) {
      return Optional.empty();
    }
    String[] key = event.key().split(" ", 3);
    int blank = key[2].lastIndexOf(' ');
    int generation = Integer.parseInt(key[2].substring(blank + 1));
    return Optional.of(new Entry(key[0], key[2].substring(0, blank), generation, event));
  }

  /** Compiles the record at a position, in the dialect that it was registered in. */
  CompiledSchema compile(long position) {
    StoredEvent event = defaultLog.event(position).orThrow();
    return SchemaCompiler.compile(
        SchemaJsonReader.read(event.data()),
        event.metadata().equals(ECMASCRIPT) ? SchemaDialect.ECMASCRIPT : SchemaDialect.RE2);
  }

  static NewEvent added(String scope, Offered schema, SchemaDialect dialect) {
    return SCHEMAS
        .event(ADDED)
        .setKey(key(scope, schema.type(), schema.generation()))
        .setData(SchemaJsonReader.write(schema.document()))
        .setMetadata(dialect == SchemaDialect.ECMASCRIPT ? ECMASCRIPT : ByteString.EMPTY)
        .build();
  }

  static NewEvent modeSet(String scope, SchemaMode mode) {
    if (mode == SchemaMode.SCHEMA_MODE_UNSPECIFIED) {
      return MODES.event("SchemaModeRemoved").setKey(scope + " mode").setTombstone(true).build();
    }
    String word = Ascii.toLowerCase(mode.name().substring(MODE_PREFIX.length()));
    return MODES
        .event(MODE_SET)
        .setKey(scope + " mode")
        .setData(ByteString.copyFromUtf8("{\"mode\":\"" + word + "\"}"))
        .build();
  }

  private static String key(String scope, String type, int generation) {
    return scope + " schema " + type + " " + generation;
  }
}
