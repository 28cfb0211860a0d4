package io.varve.node.pipeline;

import io.varve.proto.v1.Append;
import java.util.Optional;

/** Validates an append's events before the leader admits it. Thread-safe. */
public interface AppendCheck {

  /** Admits everything. */
  AppendCheck NONE =
      new AppendCheck() {
        @Override
        public long revision() {
          return 0;
        }

        @Override
        public Optional<AppendRejection> check(
            String log, Append append, int fromEvent, Budget budget) {
          return Optional.empty();
        }
      };

  /** How much work a check may do. */
  enum Budget {
    /** About as much as receiving the append, so that a network thread may do it. */
    INLINE,
    /** Some tens of milliseconds. */
    SHORT,
    /** Enough for a verdict on any append, which may take seconds. */
    FULL
  }

  /** A check needs a larger budget. It has had no effect. */
  final class OverBudgetException extends Exception {
    private static final long serialVersionUID = 1L;

    public OverBudgetException() {
      super(null, null, false, false);
    }
  }

  /** A non-negative number that increases whenever the rules of {@link #check} change. Cheap. */
  long revision();

  /**
   * Returns the reason to reject an append, if any. The verdict does not depend on the budget.
   *
   * @param fromEvent the events before this index are ignored
   */
  Optional<AppendRejection> check(String log, Append append, int fromEvent, Budget budget)
      throws OverBudgetException;
}
