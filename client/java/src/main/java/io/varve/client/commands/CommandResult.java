package io.varve.client.commands;

import io.varve.client.AppendResult;
import io.varve.client.AppendResult.FailedCondition;
import io.varve.client.Condition;
import io.varve.client.ConflictException;
import io.varve.client.Event;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** The result of a command. Other failures are thrown. */
public sealed interface CommandResult {

  /**
   * The conditions of the append: the declared scope and the reads of {@code handle()}. They were
   * checked atomically against the state immediately before the command's events. Empty = no
   * concurrency check.
   */
  List<Condition> checks();

  /**
   * Returns this result if it is {@link Appended} or {@link Joined}.
   *
   * @throws RejectedException if the command was rejected
   * @throws ConflictException after a concurrency violation
   */
  default CommandResult orThrow() {
    if (this instanceof Rejected rejected) {
      throw new RejectedException(rejected.rejection());
    }
    if (this instanceof ConcurrencyViolation violation) {
      throw new ConflictException(new AppendResult.Conflict(violation.failed()));
    }
    return this;
  }

  /**
   * The position of the command's last event, for which a read model can be awaited; 0 if it has
   * appended nothing.
   *
   * @throws RejectedException if the command was rejected
   * @throws ConflictException after a concurrency violation
   * @throws IllegalStateException for a nested command, whose events have not committed yet
   */
  default long position() {
    if (orThrow() instanceof Appended appended) {
      return appended.lastPosition();
    }
    throw new IllegalStateException(
        "a nested command has no position: use the result of the outer command");
  }

  /**
   * The events committed, adjacent and in order. If there were no events, timers or shares, nothing
   * was checked. Without events, the positions are those of the records of timers and shares.
   *
   * @param checks the conditions checked. Also empty if the append id had already committed, so
   *     that {@code handle()} was not called
   * @param eventSourceId the source of the first event; empty without events
   * @param firstPosition the position of the first event; 0 without events
   * @param lastPosition the position of the last event; 0 without events
   * @param versions the new version of each source written to, in order of first appearance
   * @param recorded the recorded time; empty without events
   * @param replayed whether the same append id, or a reaction to the same event, had already
   *     committed
   */
  record Appended(
      List<Condition> checks,
      Optional<EventSourceId> eventSourceId,
      long firstPosition,
      long lastPosition,
      Map<String, Long> versions,
      Optional<Instant> recorded,
      boolean replayed)
      implements CommandResult {
    public Appended {
      checks = List.copyOf(checks);
      Objects.requireNonNull(eventSourceId, "eventSourceId");
      if (!(versions instanceof AppendDetails)) {
        versions = Collections.unmodifiableMap(new LinkedHashMap<>(versions));
      }
      Objects.requireNonNull(recorded, "recorded");
    }

    /**
     * Returns the name of the log that the command ran in. It is empty for a result that the
     * application has created, and takes no part in {@code equals}.
     */
    public Optional<String> log() {
      return versions instanceof AppendDetails own ? Optional.of(own.log) : Optional.empty();
    }

    /**
     * Returns the events that the command has appended, in order, with their positions and
     * versions. Like {@link #log}, they take no part in {@code equals}.
     *
     * @throws IllegalStateException if the result is {@link #replayed}, since the earlier attempt
     *     may have decided otherwise, or if the application has created it
     */
    public List<Event> events() {
      if (replayed || !(versions instanceof AppendDetails own)) {
        throw new IllegalStateException(
            "this result does not have the events of its append: read them from the log");
      }
      return own.events.get();
    }
  }

  /**
   * State that the decision depends on changed before the append. Nothing was appended.
   *
   * @param checks the conditions checked
   * @param failed the failed conditions, in the order of {@code checks}; never empty
   * @param attempts the number of attempts; 1 or more
   */
  record ConcurrencyViolation(List<Condition> checks, List<FailedCondition> failed, int attempts)
      implements CommandResult {
    public ConcurrencyViolation {
      checks = List.copyOf(checks);
      failed = List.copyOf(failed);
    }
  }

  /**
   * {@code handle()} rejected the command. Nothing was appended or checked.
   *
   * @param rejection the returned rejection
   */
  record Rejected(Rejection rejection) implements CommandResult {
    public Rejected {
      Objects.requireNonNull(rejection, "rejection");
    }

    @Override
    public List<Condition> checks() {
      return List.of();
    }
  }

  /**
   * The command ran inside another command's {@code handle()} and joined its append. Its events
   * commit with the outer command's or not at all; see the outer result. A top-level command never
   * has this result.
   *
   * @param checks the conditions it adds to the outer append
   * @param eventSourceId the source of its first event; empty without events
   * @param events the number of events it adds
   */
  record Joined(List<Condition> checks, Optional<EventSourceId> eventSourceId, int events)
      implements CommandResult {
    public Joined {
      checks = List.copyOf(checks);
      Objects.requireNonNull(eventSourceId, "eventSourceId");
    }
  }
}
