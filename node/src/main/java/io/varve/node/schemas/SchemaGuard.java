package io.varve.node.schemas;

import com.codahale.metrics.Counter;
import io.varve.node.metrics.Metrics;
import io.varve.node.pipeline.AppendCheck;
import io.varve.node.pipeline.AppendRejection;
import io.varve.node.pipeline.PipelineAnswer;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaViolation;
import java.util.Optional;
import java.util.function.LongSupplier;

/** Validates appends against their log's schemas, according to the log's mode. Thread-safe. */
public final class SchemaGuard implements AppendCheck {

  /** No further event of an append is validated after this many {@link Steps}. */
  private static final long MAX_STEPS = 20_000_000;

  private static final Error TOO_COSTLY =
      Errors.invalid(
          "append",
          "append takes more than "
              + MAX_STEPS
              + " steps to check against its schemas: send fewer events at a time");

  private static final AppendRejection THROTTLED =
      new AppendRejection(
          AppendRejection.WHOLE_APPEND,
          new PipelineAnswer.NotAppended(
              PipelineAnswer.Reason.OVERLOADED,
              "this log has used its share of the time for schema validation"));

  private final SchemaCatalog catalog;
  private final ValidationThrottle throttle;
  private final Counter valid;
  private final Counter warned;
  private final Counter invalid;

  public SchemaGuard(SchemaCatalog catalog, Metrics metrics, LongSupplier nanoTime) {
    this.catalog = catalog;
    this.throttle = new ValidationThrottle(nanoTime);
    this.valid = checks(metrics, "valid");
    this.warned = checks(metrics, "warned");
    this.invalid = checks(metrics, "invalid");
  }

  private static Counter checks(Metrics metrics, String result) {
    return metrics.counter(
        "varve_schema_checks_total",
        "Events that this node has held against schemas as the leader.",
        "result",
        result);
  }

  @Override
  public long revision() {
    return catalog.revision();
  }

  @Override
  public Optional<AppendRejection> check(String log, Append append, int fromEvent) {
    SchemaMode mode = catalog.revision() == 0 ? SchemaMode.SCHEMA_MODE_OFF : catalog.mode(log);
    if (mode == SchemaMode.SCHEMA_MODE_OFF) {
      return Optional.empty();
    }
    boolean refuses = mode != SchemaMode.SCHEMA_MODE_WARN;
    // The second check of a partly committed retry must not fail for the cost of the first.
    if (fromEvent == 0 && throttle.isExceeded(log)) {
      return refuses ? Optional.of(THROTTLED) : Optional.empty();
    }
    long steps = 0;
    for (int i = fromEvent; i < append.getEventsCount(); i++) {
      CheckedEvent event = CheckedEvent.of(append.getEvents(i));
      if (event.isExempt()) {
        continue;
      }
      if (steps > MAX_STEPS) {
        (refuses ? invalid : warned).inc();
        // Object to the first event: if it has already landed, the rest may fit the limit.
        return refuses ? rejection(fromEvent, TOO_COSTLY) : Optional.empty();
      }
      SchemaCheckResult verdict = throttle.charge(log, () -> catalog.judge(log, event));
      steps += verdict.steps();
      Optional<SchemaViolation> violation =
          mode == SchemaMode.SCHEMA_MODE_CLOSED && !verdict.hasSchema()
              ? Optional.of(closed(event))
              : verdict.violation();
      if (violation.isPresent() && refuses) {
        invalid.inc();
        return rejection(i, Violations.refusal(i, event.type(), violation.get()));
      }
      if (verdict.hasSchema()) {
        (violation.isPresent() ? warned : valid).inc();
      }
    }
    return Optional.empty();
  }

  private static SchemaViolation closed(CheckedEvent event) {
    int generation = SchemaGenerations.of(event.metadata());
    return Violations.of(
        "",
        Violations.CLOSED,
        "the log is closed, and this type has no schema"
            + (generation > 1 ? " for generation " + generation : ""));
  }

  private static Optional<AppendRejection> rejection(int event, Error error) {
    return Optional.of(new AppendRejection(event, new PipelineAnswer.Refused(error)));
  }
}
