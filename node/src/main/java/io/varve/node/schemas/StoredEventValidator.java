package io.varve.node.schemas;

import io.varve.node.leader.LeaderContext;
import io.varve.node.scheduling.Time;
import io.varve.node.schemas.SchemaRequests.Offered;
import io.varve.node.wire.ErrorException;
import io.varve.node.wire.Fields;
import io.varve.proto.v1.CheckSchemasRequest;
import io.varve.proto.v1.CheckSchemasResponse;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.Filter;
import io.varve.proto.v1.FilterItem;
import io.varve.proto.v1.InvalidEvent;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;

/** Validates stored events against schemas, on any node. Thread-safe; blocks briefly. */
public final class StoredEventValidator {

  private static final Duration TIME_OF_A_CALL = Duration.ofMillis(500);
  private static final int MAX_EXAMPLES = 100;

  private record Candidate(String type, int generation, CompiledSchema compiled) {}

  /** Any reader may call this, and must not occupy the threads of administrative calls. */
  private final Semaphore slots = new Semaphore(2);

  private final LeaderContext node;
  private final SchemaCatalog catalog;
  private final Duration timeOfACall;

  public StoredEventValidator(LeaderContext node, SchemaCatalog catalog) {
    this(node, catalog, TIME_OF_A_CALL);
  }

  StoredEventValidator(LeaderContext node, SchemaCatalog catalog, Duration timeOfACall) {
    this.node = node;
    this.catalog = catalog;
    this.timeOfACall = timeOfACall;
  }

  /** Checks the events after a position, up to the per-call time limit. */
  public CheckSchemasResponse check(CheckSchemasRequest request) {
    if (request.getAfterPosition() < 0) {
      throw Fields.invalid(
          "after_position",
          "is "
              + Long.toUnsignedString(request.getAfterPosition())
              + "; the limit is "
              + Long.MAX_VALUE);
    }
    if (!slots.tryAcquire()) {
      throw new ErrorException(
          ErrorCode.ERROR_CODE_OVERLOADED, "too many concurrent schema checks");
    }
    try {
      Optional<Offered> offered =
          request.hasSchema()
              ? Optional.of(SchemaRequests.read(request.getSchema()))
              : Optional.empty();
      node.catchUp();
      return walk(
          SchemaRequests.log(node, "log", request.getLog()),
          request,
          offered.map(schema -> candidate(request.getLog(), schema)));
    } finally {
      slots.release();
    }
  }

  /** Compiles a schema in the dialect that it would have after being added. */
  private Candidate candidate(String log, Offered schema) {
    return new Candidate(
        schema.type(),
        schema.generation(),
        catalog
            .registered(log, schema)
            .orElseGet(() -> SchemaRequests.compile(schema, SchemaRequests.dialect(node))));
  }

  private CheckSchemasResponse walk(
      LogReader log, CheckSchemasRequest request, Optional<Candidate> offered) {
    CheckSchemasResponse.Builder response = CheckSchemasResponse.newBuilder().setHead(log.head());
    if (request.getAfterPosition() >= response.getHead()) {
      return response.build();
    }
    long deadline = Time.SYSTEM.nanoTime() + timeOfACall.toNanos();
    try (EventCursor events = open(log, request.getAfterPosition() + 1, offered)) {
      for (Optional<StoredEvent> next = events.next(); next.isPresent(); next = events.next()) {
        StoredEvent stored = next.get();
        CheckedEvent event = CheckedEvent.of(stored);
        if (!event.isExempt()) {
          judge(request.getLog(), event, offered)
              .ifPresent(verdict -> count(stored, verdict, response));
        }
        if (!stored.isMissing() && Time.SYSTEM.nanoTime() - deadline >= 0) {
          return response.setNextAfter(stored.position()).build();
        }
      }
    }
    return response.build();
  }

  /** Empty if the event's generation differs from the offered schema's. */
  private Optional<SchemaCheckResult> judge(
      String log, CheckedEvent event, Optional<Candidate> offered) {
    if (offered.isEmpty()) {
      return Optional.of(catalog.judge(log, event, event.newBudget()));
    }
    return offered
        .filter(schema -> schema.generation() == SchemaGenerations.of(event.metadata()))
        .map(schema -> SchemaCheckResult.of(event, List.of(schema.compiled()), event.newBudget()));
  }

  private static EventCursor open(LogReader log, long from, Optional<Candidate> offered) {
    return offered
        .map(schema ->
            Filter.newBuilder().addAnyOf(FilterItem.newBuilder().addTypes(schema.type())).build())
        .map(ofType -> log.filter(ofType, from, LogReader.Direction.FORWARD))
        .orElseGet(() -> log.log(from, LogReader.Direction.FORWARD));
  }

  private static void count(
      StoredEvent event, SchemaCheckResult verdict, CheckSchemasResponse.Builder response) {
    if (!verdict.hasSchema()) {
      response.setWithoutSchema(response.getWithoutSchema() + 1);
      return;
    }
    response.setChecked(response.getChecked() + 1);
    if (verdict.violation().isPresent()) {
      response.setInvalid(response.getInvalid() + 1);
      if (response.getExamplesCount() < MAX_EXAMPLES) {
        response.addExamples(
            InvalidEvent.newBuilder()
                .setPosition(event.position())
                .setSource(event.source())
                .setType(event.type())
                .setViolation(verdict.violation().get()));
      }
    }
  }
}
