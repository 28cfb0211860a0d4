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
        public boolean passesQuickly(String log, Append append) {
          return true;
        }

        @Override
        public Optional<AppendRejection> check(String log, Append append, int fromEvent) {
          return Optional.empty();
        }
      };

  /** A non-negative number that increases whenever the rules of {@link #check} change. Cheap. */
  long revision();

  /**
   * Whether an append passes with so little work that a network thread may do it. If not, {@link
   * #check} decides.
   */
  boolean passesQuickly(String log, Append append);

  /**
   * Returns the reason to reject an append, if any. May take seconds.
   *
   * @param log empty for the default log
   * @param fromEvent the events before this index are ignored
   */
  Optional<AppendRejection> check(String log, Append append, int fromEvent);
}
