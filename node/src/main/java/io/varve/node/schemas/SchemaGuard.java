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

  // The limits of a quick check, which keep its cost near that of receiving the append.
  private static final int QUICK_BYTES = 8 << 10;
  private static final long QUICK_STEPS = 2_000;
  private static final long QUICK_STEPS_PER_BYTE = 20;

  private final SchemaCatalog catalog;
  private final Counter valid;
  private final Counter warned;
  private final Counter invalid;

  public SchemaGuard(SchemaCatalog catalog, Metrics metrics) {
    this.catalog = catalog;
    this.valid = checks(metrics, "valid");
    this.warned = checks(metrics, "warned");
    this.invalid = checks(metrics, "invalid");
  }

  private static Counter checks(Metrics metrics, String result) {
    return metrics.counter(
        "varve_schema_checks_total",
        "Events that this node has validated against schemas as the leader.",
        "result",
        result);
  }

  @Override
  public long revision() {
    return catalog.revision();
  }

  @Override
  public boolean passesQuickly(String log, Append append) {
    SchemaMode mode = catalog.mode(log);
    if (mode == SchemaMode.SCHEMA_MODE_OFF) {
      return true;
    }
    int bytes = append.getSerializedSize();
    Steps steps = new Steps(QUICK_STEPS + QUICK_STEPS_PER_BYTE * bytes);
    int validated = 0;
    for (int i = 0; i < append.getEventsCount(); i++) {
      CheckedEvent event = CheckedEvent.of(append.getEvents(i));
      if (event.isExempt()) {
        continue;
      }
      if (bytes > QUICK_BYTES && catalog.hasSchema(log, event.type())) {
        return false;
      }
      SchemaCheckResult verdict = catalog.judge(log, event, steps);
      if (violation(mode, event, verdict).isPresent()) {
        return false;
      }
      validated += verdict.hasSchema() ? 1 : 0;
    }
    valid.inc(validated);
    return true;
  }

  @Override
  public Optional<AppendRejection> check(String log, Append append, int fromEvent) {
    SchemaMode mode = catalog.mode(log);
    if (mode == SchemaMode.SCHEMA_MODE_OFF) {
      return Optional.empty();
    }
    boolean refuses = mode != SchemaMode.SCHEMA_MODE_WARN;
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
      SchemaCheckResult verdict = catalog.judge(log, event, event.newBudget());
      steps += verdict.steps();
      Optional<SchemaViolation> violation = violation(mode, event, verdict);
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

  private static Optional<SchemaViolation> violation(
      SchemaMode mode, CheckedEvent event, SchemaCheckResult verdict) {
    return mode == SchemaMode.SCHEMA_MODE_CLOSED && !verdict.hasSchema()
        ? Optional.of(closed(event))
        : verdict.violation();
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
