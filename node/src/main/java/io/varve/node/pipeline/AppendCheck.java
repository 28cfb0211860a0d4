package io.varve.node.pipeline;

import io.varve.proto.v1.Append;
import java.util.Optional;

/** Says which appends the leader must not admit for what their events hold. Thread-safe. */
public interface AppendCheck {

  /** Admits everything. */
  AppendCheck NONE =
      new AppendCheck() {
        @Override
        public long revision() {
          return 0;
        }

        @Override
        public Optional<Objection> check(String log, Append append, int fromEvent) {
          return Optional.empty();
        }
      };

  /** A number, 0 or more, that rises whenever {@link #check} may decide otherwise. Cheap. */
  long revision();

  /**
   * Why an append must be refused, if it must. Takes a bounded time.
   *
   * @param log empty = the default one
   * @param fromEvent the events before this index are ignored
   */
  Optional<Objection> check(String log, Append append, int fromEvent);
}
