package io.varve.node.pipeline;

import io.varve.proto.v1.Error;
import io.varve.statemachine.AppendOutcome;
import java.util.List;

/** The result of submitting an append to the pipeline. */
public sealed interface PipelineAnswer {

  /** The state machine decided the append. */
  record Decided(AppendOutcome outcome) implements PipelineAnswer {}

  /** This attempt appended nothing and never will. The message is human-readable. */
  record NotAppended(Reason reason, String message) implements PipelineAnswer {}

  /**
   * The append was proposed but its outcome is unknown: it may have committed, or may still commit.
   * The message is human-readable.
   */
  record Unknown(String message) implements PipelineAnswer {}

  /**
   * An {@link AppendCheck} rejected this attempt, which appended nothing.
   *
   * @param others the errors of later events that would be rejected too
   */
  record Refused(Error error, List<Error> others) implements PipelineAnswer {
    public Refused(Error error) {
      this(error, List.of());
    }
  }

  /** Why an append was not appended. */
  enum Reason {
    /** This node does not lead, or no longer does. Another may take the append. */
    NOT_LEADER,
    /** The queue is full, or the log exceeds its share of the queue or its rate quota. */
    OVERLOADED,
    /** No majority has enough disk space, or the log exceeds its size quota. */
    STORAGE_FULL,
    /** Too few members have the log yet. */
    HELD_BACK,
    /** The append's deadline passed while it was still queued. */
    DEADLINE_EXCEEDED,
    /** The pipeline is closed or closing. */
    CLOSED
  }
}
