package io.varve.node.schemas;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.collect.ImmutableListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.util.concurrent.UncheckedExecutionException;
import io.varve.node.schemas.SchemaRequests.Offered;
import io.varve.proto.v1.SchemaMode;
import io.varve.sources.LogNames;
import io.varve.statemachine.LogReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Looks up the mode and schemas for an event in local state, through bounded node-wide caches.
 * Thread-safe.
 */
public final class SchemaCatalog {

  private static final int MAX_MODES = 16_384;

  /** Limit on cached types plus their generations. */
  private static final int MAX_KNOWN = 32_768;

  /** In the unit of {@link CompiledSchema#size}: about 32 MB. */
  private static final int MAX_COMPILED = 640_000;

  private static final SchemaCheckResult NO_GENERATION =
      new SchemaCheckResult(
          true,
          Optional.of(
              Violations.of(
                  "",
                  Violations.GENERATION,
                  "the metadata's " + SchemaGenerations.FIELD + " must be a whole number from 1")),
          0);

  private record TypeInLog(String log, String type) {}

  private record Revision(long head, long number) {}

  /** Lookups cached for one revision. */
  private final class Known {
    final long revision;
    final LoadingCache<String, SchemaMode> modes =
        CacheBuilder.newBuilder()
            .maximumSize(MAX_MODES)
            .build(CacheLoader.from(log -> records.mode(LogNames.decode(log))));

    /** The positions of a type's schemas, by generation. */
    final LoadingCache<TypeInLog, ListMultimap<Integer, Long>> types =
        CacheBuilder.newBuilder()
            .maximumWeight(MAX_KNOWN)
            .<TypeInLog, ListMultimap<Integer, Long>>weigher(
                (type, positions) -> 1 + positions.size())
            .build(CacheLoader.from(SchemaCatalog.this::positions));

    Known(long revision) {
      this.revision = revision;
    }
  }

  private final LogReader defaultLog;
  private final SchemaRecords records;
  private final LoadingCache<Long, CompiledSchema> compiled;
  private volatile Revision revision = new Revision(0, 0);
  private volatile Known known = new Known(0);

  public SchemaCatalog(LogReader defaultLog) {
    this.defaultLog = defaultLog;
    this.records = new SchemaRecords(defaultLog);
    this.compiled =
        CacheBuilder.newBuilder()
            // Segments split the weight limit, and the largest schema must fit in one.
            .concurrencyLevel(1)
            .maximumWeight(MAX_COMPILED)
            .<Long, CompiledSchema>weigher((position, schema) -> schema.size())
            .build(CacheLoader.from(records::compile));
  }

  /** Starts at 0 and increases with every change. Reads the store once per new head. */
  long revision() {
    long head = defaultLog.head();
    Revision seen = revision;
    if (seen.head() != head) {
      seen = new Revision(head, records.revision());
      revision = seen;
    }
    return seen.number();
  }

  SchemaMode mode(String log) {
    return revision() == 0 ? SchemaMode.SCHEMA_MODE_OFF : get(known().modes, log);
  }

  boolean hasSchema(String log, String type) {
    return !get(known().types, new TypeInLog(log, type)).isEmpty();
  }

  /** Validates an event against the schemas of its log and of the log's prefixes. */
  SchemaCheckResult judge(String log, CheckedEvent event, Steps steps) {
    ListMultimap<Integer, Long> positions = get(known().types, new TypeInLog(log, event.type()));
    if (positions.isEmpty()) {
      return SchemaCheckResult.NO_SCHEMA;
    }
    int generation = SchemaGenerations.of(event.metadata());
    if (generation == SchemaGenerations.MALFORMED) {
      return NO_GENERATION;
    }
    List<CompiledSchema> schemas = new ArrayList<>(1);
    for (Long position : positions.get(generation)) {
      schemas.add(get(compiled, position));
    }
    return schemas.isEmpty()
        ? SchemaCheckResult.NO_SCHEMA
        : SchemaCheckResult.of(event, schemas, steps);
  }

  /** Returns a schema as it is registered for a log or one of its prefixes, if it is. */
  Optional<CompiledSchema> registered(String log, Offered schema) {
    return SchemaRecords.including(LogNames.decode(log)).stream()
        .flatMap(scope -> records.findUnchanged(scope, schema).stream())
        .reduce((wider, narrower) -> narrower)
        .map(found -> get(compiled, found.position()));
  }

  /** Races are harmless: each thread gets a cache at least as new as the revision it saw. */
  private Known known() {
    long now = revision();
    Known current = known;
    if (current.revision < now) {
      current = new Known(now);
      known = current;
    }
    return current;
  }

  private ListMultimap<Integer, Long> positions(TypeInLog wanted) {
    ImmutableListMultimap.Builder<Integer, Long> positions = ImmutableListMultimap.builder();
    for (String scope : SchemaRecords.including(LogNames.decode(wanted.log()))) {
      records
          .all(scope, wanted.type() + " ")
          .filter(entry -> entry.type().equals(wanted.type()))
          .forEach(entry -> positions.put(entry.generation(), entry.event().position()));
    }
    return positions.build();
  }

  /** Unwraps loader exceptions, because callers distinguish store failures by class. */
  private static <K, V> V get(LoadingCache<K, V> cache, K key) {
    try {
      return cache.getUnchecked(key);
    } catch (UncheckedExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
