package io.varve.node.schemas;

import com.codahale.metrics.Counter;
import io.varve.metrics.Metrics;
import io.varve.node.pipeline.AppendCheck;
import io.varve.node.pipeline.AppendRejection;
import io.varve.node.pipeline.PipelineAnswer;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaViolation;
import java.util.ArrayList;
import java.util.List;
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

  /** Covers a device's run. An error takes up to 1.1 KB, so a response stays below 1 MiB. */
  private static final int MAX_OTHER_ERRORS = 500;

  /** Parsing costs no steps, so an inline check is also limited by the append's size. */
  private static final int INLINE_BYTES = 8 << 10;

  // Both are below any event's own limit.
  private static final long INLINE_STEPS = 4_000;
  private static final long SHORT_STEPS = 500_000;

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
  public Optional<AppendRejection> check(String log, Append append, int fromEvent, Budget budget)
      throws OverBudgetException {
    SchemaMode mode = catalog.mode(log);
    if (mode == SchemaMode.SCHEMA_MODE_OFF) {
      return Optional.empty();
    }
    boolean refuses = mode != SchemaMode.SCHEMA_MODE_WARN;
    Optional<AppendRejection> rejection = Optional.empty();
    long steps = 0;
    int passed = 0;
    int failed = 0;
    for (int i = fromEvent; i < append.getEventsCount() && rejection.isEmpty(); i++) {
      CheckedEvent event = CheckedEvent.of(append.getEvents(i));
      if (event.isExempt()) {
        continue;
      }
      if (steps > MAX_STEPS) {
        failed++;
        // Object to the first event: if it has already committed, the rest may fit the limit.
        rejection = refuses ? rejection(fromEvent, TOO_COSTLY, List.of()) : Optional.empty();
        break;
      }
      SchemaCheckResult verdict = judge(log, append, event, budget, steps);
      steps += verdict.steps();
      Optional<SchemaViolation> violation = violation(mode, event, verdict);
      if (violation.isPresent()) {
        failed++;
        if (refuses) {
          List<Error> others =
              append.hasOrigin() ? errorsAfter(log, mode, append, i, budget, steps) : List.of();
          rejection = rejection(i, Violations.refusal(i, event.type(), violation.get()), others);
        }
      } else if (verdict.hasSchema()) {
        passed++;
      }
    }
    valid.inc(passed);
    (refuses ? invalid : warned).inc(failed);
    return rejection;
  }

  /**
   * Lists the invalid events after the first, so that a device can reject them together. The
   * metrics omit these checks, which repeat for a client that rejects one event at a time.
   */
  private List<Error> errorsAfter(
      String log, SchemaMode mode, Append append, int first, Budget budget, long spent)
      throws OverBudgetException {
    List<Error> errors = new ArrayList<>();
    long steps = spent;
    for (int i = first + 1;
        i < append.getEventsCount() && steps <= MAX_STEPS && errors.size() < MAX_OTHER_ERRORS;
        i++) {
      CheckedEvent event = CheckedEvent.of(append.getEvents(i));
      if (event.isExempt()) {
        continue;
      }
      SchemaCheckResult verdict = judge(log, append, event, budget, steps);
      steps += verdict.steps();
      Optional<SchemaViolation> violation = violation(mode, event, verdict);
      if (violation.isPresent()) {
        errors.add(Violations.refusal(i, event.type(), violation.get()));
      }
    }
    return errors;
  }

  private SchemaCheckResult judge(
      String log, Append append, CheckedEvent event, Budget budget, long spent)
      throws OverBudgetException {
    if (budget == Budget.FULL) {
      return catalog.judge(log, event, event.newBudget());
    }
    boolean tooLarge = budget == Budget.INLINE && append.getSerializedSize() > INLINE_BYTES;
    if (tooLarge && catalog.hasSchema(log, event.type())) {
      throw new OverBudgetException();
    }
    long left = (budget == Budget.INLINE ? INLINE_STEPS : SHORT_STEPS) - spent;
    SchemaCheckResult verdict = catalog.judge(log, event, new Steps(left));
    if (verdict.steps() >= left) {
      throw new OverBudgetException();
    }
    return verdict;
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

  private static Optional<AppendRejection> rejection(int event, Error error, List<Error> others) {
    return Optional.of(new AppendRejection(event, new PipelineAnswer.Refused(error, others)));
  }
}
