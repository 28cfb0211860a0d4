package io.varve.statemachine.model;

import io.varve.proto.replicated.v1.AppendBatch;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.replicated.v1.FireTimers;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.Timer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;

/** Generates commands that set, cancel and fire timers. Few names and close times make races. */
final class TimerCommands {
  private final Random random;
  private final UnaryOperator<NewEvent.Builder> content;
  private final List<Append> sent = new ArrayList<>();

  TimerCommands(Random random, UnaryOperator<NewEvent.Builder> content) {
    this.content = content;
    this.random = random;
  }

  Command next(LogModel state) {
    long now = state.recordedMicros() + random.nextInt(3);
    if (random.nextInt(3) == 0) {
      FireTimers.Builder fire =
          FireTimers.newBuilder()
              .addLogs("default")
              .setDueMicros(now)
              .setMaxPerLog(random.nextInt(1, 4));
      fire.getStampedBuilder().setRecordedMicros(now).setSaltSeed(Planner.id(random.nextLong()));
      return Command.newBuilder().setFormat(6).setFireTimers(fire).build();
    }
    AppendBatch.Builder batch =
        AppendBatch.newBuilder().setRecordedMicros(now).setSaltSeed(Planner.id(random.nextLong()));
    for (int i = random.nextInt(1, 4); i > 0; i--) {
      if (sent.isEmpty() || random.nextInt(5) > 0) {
        sent.add(append(state, now));
        batch.addAppends(sent.get(sent.size() - 1));
      } else {
        batch.addAppends(sent.get(Math.max(0, sent.size() - random.nextInt(1, 4))));
      }
    }
    return Planner.command(batch);
  }

  private Append append(LogModel state, long now) {
    Append.Builder append = Append.newBuilder();
    append
        .getAppendIdBuilder()
        .setId(Planner.id(1_000_000 + sent.size()))
        .setKnownPosition(state.head());
    append.addEvents(timer(now));
    for (int i = random.nextInt(3); i > 0; i--) {
      append.addEvents(
          random.nextInt(append.getEventsCount() + 1),
          random.nextBoolean() ? timer(now) : event().setSource(source()));
    }
    if (random.nextInt(4) == 0) {
      String source = source();
      append
          .addConditionsBuilder()
          .getExpectedVersionBuilder()
          .setSource(source)
          .setExactly(state.version(source) + random.nextInt(2));
    }
    return append.build();
  }

  private NewEvent.Builder timer(long now) {
    Timer.Builder timer = Timer.newBuilder().setSource(source()).setName("t" + random.nextInt(2));
    switch (random.nextInt(3)) {
      case 0 -> {
        return NewEvent.newBuilder().setTimer(timer.setCancel(true));
      }
      case 1 -> timer.getDelayBuilder().setNanos(random.nextInt(6) * 1_000);
      default -> {
        long due = Math.max(0, now + random.nextInt(-2, 6));
        timer.getAtBuilder().setSeconds(due / 1_000_000).setNanos((int) (due % 1_000_000) * 1_000);
      }
    }
    return event().setTimer(timer);
  }

  private NewEvent.Builder event() {
    return content.apply(
        NewEvent.newBuilder()
            .setType(source())
            .addTags(source())
            .setKey(random.nextBoolean() ? "" : source())
            .setData(Planner.id(random.nextLong())));
  }

  private String source() {
    return Plans.SOURCES.get(random.nextInt(3));
  }
}
