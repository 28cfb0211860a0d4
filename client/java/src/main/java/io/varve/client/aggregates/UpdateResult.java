package io.varve.client.aggregates;

import io.varve.client.AppendResult;
import io.varve.client.AppendResult.FailedCondition;
import io.varve.client.ConflictException;
import java.util.List;
import java.util.Objects;

/**
 * The result of an update. Other failures are thrown.
 *
 * @param <S> the state type
 */
public sealed interface UpdateResult<S> {

  /**
   * Returns the state after the update, whether or not it has changed.
   *
   * @throws ConflictException if every attempt conflicted
   */
  default AggregateState<S> orThrow() {
    if (this instanceof Conflict<S> conflict) {
      throw new ConflictException(new AppendResult.Conflict(conflict.failed()));
    }
    return this instanceof Updated<S> updated ? updated.after() : ((Unchanged<S>) this).current();
  }

  /**
   * The events committed directly after the state that was decided on.
   *
   * @param after the state including the new events
   * @param appended the append result
   * @param attempts the number of attempts; 1 or more
   * @param <S> the state type
   */
  record Updated<S>(AggregateState<S> after, AppendResult.Appended appended, int attempts)
      implements UpdateResult<S> {
    public Updated {
      Objects.requireNonNull(after, "after");
      Objects.requireNonNull(appended, "appended");
    }
  }

  /**
   * There was nothing to append.
   *
   * @param current the state that was decided on; read from the log, not only from the cache
   * @param <S> the state
   */
  record Unchanged<S>(AggregateState<S> current) implements UpdateResult<S> {
    public Unchanged {
      Objects.requireNonNull(current, "current");
    }
  }

  /**
   * Every attempt conflicted with a concurrent append. Nothing was appended.
   *
   * @param failed the failed conditions of the last attempt
   * @param attempts the number of attempts
   * @param <S> the state type
   */
  record Conflict<S>(List<FailedCondition> failed, int attempts) implements UpdateResult<S> {
    public Conflict {
      failed = List.copyOf(failed);
    }
  }
}
