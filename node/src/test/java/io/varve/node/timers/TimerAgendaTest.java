package io.varve.node.timers;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.node.LocalReplicator;
import io.varve.node.records.CommandFactory;
import io.varve.proto.features.Capability;
import io.varve.proto.replicated.v1.Command;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.NewEvent;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TimerAgendaTest {
  @Test
  void appendWithoutTimersRevealsARecordedTimeInTheFuture(@TempDir Path directory) {
    try (LocalReplicator raft = new LocalReplicator(directory, 1_000)) {
      raft.activate();
      TimerAgenda agenda = new TimerAgenda(raft.logs());
      NewEvent.Builder timer = NewEvent.newBuilder().setType("Due");
      timer.getTimerBuilder().setSource("a").setName("t").getDelayBuilder().setSeconds(86_400);
      appendAt(raft, 100, timer);
      agenda.refresh();
      assertThat(agenda.pending()).isEqualTo(1);
      assertThat(agenda.recordedBeyond(100_000_000)).isZero();

      appendAt(raft, 107, NewEvent.newBuilder().setSource("b").setType("Seen"));
      agenda.refresh();

      assertThat(agenda.recordedBeyond(100_000_000)).isEqualTo(7_000_000);
    }
  }

  private static void appendAt(LocalReplicator raft, long second, NewEvent.Builder event) {
    Command.Builder command =
        CommandFactory.append(Append.newBuilder().addEvents(event), Instant.ofEpochSecond(second));
    raft.replicate(command.setFormat(Capability.TIMERS.level()).build()).join();
  }
}
