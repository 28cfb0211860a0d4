package io.varve.node.wire;

import io.varve.proto.v1.Appended;
import io.varve.proto.v1.Conflict;
import io.varve.proto.v1.ConflictingEvent;
import io.varve.proto.v1.FailedCondition;
import io.varve.proto.v1.SourceVersion;
import io.varve.statemachine.AppendOutcome;

/** Converts state machine outcomes to API messages. */
public final class Outcomes {

  private Outcomes() {}

  public static Appended message(AppendOutcome.Appended appended) {
    Appended.Builder message =
        Appended.newBuilder()
            .setFirstPosition(appended.firstPosition())
            .setLastPosition(appended.lastPosition())
            .setRecorded(Timestamps.ofMicros(appended.recordedMicros()))
            .setReplayed(appended.replayed())
            .setUncompared(appended.uncompared())
            .setDoneBefore(appended.doneBefore())
            .setCauseErased(appended.causeErased())
            .addAllOriginPositions(appended.originPositions());
    for (AppendOutcome.SourceVersion version : appended.versions()) {
      message.addVersions(
          SourceVersion.newBuilder().setSource(version.source()).setVersion(version.version()));
    }
    return message.build();
  }

  public static Conflict message(AppendOutcome.Conflict conflict) {
    Conflict.Builder message = Conflict.newBuilder();
    for (AppendOutcome.FailedCondition failed : conflict.failed()) {
      FailedCondition.Builder condition =
          FailedCondition.newBuilder()
              .setIndex(failed.index())
              .setExpected(failed.expected())
              .setFoundVersion(failed.foundVersion());
      failed.newest().ifPresent(event -> condition.setNewest(message(event)));
      message.addFailed(condition);
    }
    return message.build();
  }

  private static ConflictingEvent message(AppendOutcome.ConflictingEvent event) {
    return ConflictingEvent.newBuilder()
        .setPosition(event.position())
        .setSource(event.source())
        .setType(event.type())
        .build();
  }
}
