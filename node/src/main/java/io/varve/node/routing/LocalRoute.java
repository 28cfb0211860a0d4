package io.varve.node.routing;

import io.varve.node.pipeline.PendingAppend;
import io.varve.node.pipeline.PipelineAnswer;
import java.util.OptionalLong;
import java.util.function.Consumer;

/** Routes appends to the local pipeline. */
final class LocalRoute implements AppendRoute {

  private final Leadership leadership;
  private final Consumer<PendingAppend> pipeline;
  private final AppendResponses answers;
  private final RouteFactory.Results results;

  /** When this node was first seen not to lead. */
  private OptionalLong overtakenNanos = OptionalLong.empty();

  LocalRoute(
      Leadership leadership,
      Consumer<PendingAppend> pipeline,
      AppendResponses answers,
      RouteFactory.Results results) {
    this.leadership = leadership;
    this.pipeline = pipeline;
    this.answers = answers;
    this.results = results;
  }

  @Override
  public void send(Slot slot, boolean followed) {
    LocalAttempt attempt = new LocalAttempt(slot, followed);
    slot.handedTo(attempt);
    pipeline.accept(attempt);
  }

  @Override
  public boolean leadsToLeader() {
    return leadership.isHere();
  }

  /** Answers in place of a pipeline whose thread is stuck, as in a read from a hung disk. */
  @Override
  public void overtaken(Iterable<Slot> slots, long nowNanos) {
    if (overtakenNanos.isEmpty()) {
      overtakenNanos = OptionalLong.of(nowNanos);
    } else if (nowNanos - overtakenNanos.getAsLong() > LAST_ANSWERS_NANOS) {
      for (Slot slot : slots) {
        if (slot.isOut()) {
          results.resultCame(
              slot,
              answers.unknown("the leader changed after the append was handed to the cluster"));
        }
      }
    }
  }

  @Override
  public void finish() {}

  @Override
  public void abandon() {}

  private final class LocalAttempt extends PendingAppend implements Slot.Attempt {

    private final Slot slot;
    private final boolean followed;

    LocalAttempt(Slot slot, boolean followed) {
      super(slot.append(), slot.deadlineNanos());
      this.slot = slot;
      this.followed = followed;
    }

    @Override
    protected String log() {
      return slot.destination().log();
    }

    @Override
    protected boolean isFollowed() {
      return followed;
    }

    @Override
    protected boolean isOverdue(long nowNanos) {
      return results.isOverdue(slot, nowNanos);
    }

    @Override
    protected void answered(PipelineAnswer answer) {
      if (answer instanceof PipelineAnswer.Decided) {
        slot.setResult(answers.of(answer));
      } else {
        results.resultCame(slot, answers.of(answer));
      }
    }

    @Override
    protected void afterDecisions() {
      results.decisionsCame();
    }
  }
}
