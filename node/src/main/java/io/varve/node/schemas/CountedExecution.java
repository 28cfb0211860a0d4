package io.varve.node.schemas;

import com.networknt.schema.Error;
import com.networknt.schema.ExecutionConfig;
import com.networknt.schema.ExecutionContext;
import java.util.Locale;

/** One run of the validator, which counts its {@link Steps} and bounds its depth. */
final class CountedExecution extends ExecutionContext {

  /** Maximum schema nesting, including references; well within a thread's stack. */
  private static final int MAX_DEPTH = 320;

  /** The branches of {@code anyOf} keep their errors, so this also bounds memory. */
  private static final int STEPS_OF_AN_ERROR = 40;

  private static final ExecutionConfig FIRST_ERROR =
      ExecutionConfig.builder()
          .failFast(true)
          .formatAssertionsEnabled(false)
          .locale(Locale.ROOT)
          .build();

  private final Steps steps;

  CountedExecution(Steps steps) {
    super(FIRST_ERROR);
    this.steps = steps;
    setFailFast(true);
  }

  /** Counts further steps of a keyword. */
  void take(long further) {
    steps.take(further);
  }

  @Override
  public void evaluationPathAddLast(String keyword) {
    steps.take(Steps.KEYWORD);
    if (getEvaluationSchema().size() > MAX_DEPTH) {
      throw new Steps.Exhausted("leads more than " + MAX_DEPTH + " schemas deep");
    }
    super.evaluationPathAddLast(keyword);
  }

  @Override
  public void addError(Error error) {
    // Let the next keyword abort: the validator would log an exception thrown here.
    var _ = steps.afford(STEPS_OF_AN_ERROR);
    super.addError(error);
  }
}
