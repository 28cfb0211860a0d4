package io.varve.pekko;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.cli.Cli;
import io.varve.cli.CliNodes;
import io.varve.client.LogNotFoundException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.query.Offset;
import org.apache.pekko.persistence.query.PersistenceQuery;
import org.apache.pekko.stream.javadsl.Sink;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** An application while its logs are restored or moved. */
@Tag("integration")
class OperationsTest {
  @RegisterExtension private final Systems systems = new Systems();

  private final Path directory;
  private final CliNodes first;
  private final CliNodes second;

  OperationsTest(@TempDir Path directory) throws IOException {
    this.directory = directory;
    first = new CliNodes(Files.createDirectory(directory.resolve("first")), List.of("a1"));
    second = new CliNodes(Files.createDirectory(directory.resolve("second")), List.of("b1"));
    first.startAll();
    run("log create pekko");
    run("log create pekko-snapshots");
  }

  @AfterEach
  void stop() {
    first.close();
    second.close();
  }

  private void run(String command) {
    Cli.Result result = first.cli().run(command.split(" "));
    assertThat(result.exit()).as(result.toString()).isZero();
  }

  private ActorSystem start(String more) {
    return systems.start(Systems.config(first.addresses(), "pekko", more));
  }

  private static Offset lastOffset(ActorSystem system, Offset after) {
    return Entity.await(
            PersistenceQuery.get(system)
                .getReadJournalFor(VarveReadJournal.class, VarveReadJournal.IDENTIFIER)
                .currentEventsBySlices("A", 0, 1023, after)
                .runWith(Sink.last(), system)
                .toCompletableFuture())
        .offset();
  }

  @Test
  void restoreStopsRunningEntitiesAndRefusesOldOffsets() {
    ActorSystem before = start("");
    Entity entity = new Entity(before, "A|1");
    entity.persist(1, 2);
    entity.snapshot();
    entity.deleteEvents(2);
    run("backup " + directory.resolve("backups"));
    entity.persist("lost");
    Offset offset = lastOffset(before, Offset.noOffset());

    first.stop();
    first.loseDisk(0);
    run("restore " + directory.resolve("backups") + " --config " + first.config(0));
    first.startAll();

    ActorSystem after = start("");
    assertThat(new Entity(after, "A|1").persist(3)).isEqualTo("123");
    assertThatThrownBy(() -> entity.persist(4)).hasMessageContaining("Restart the actor system");
    new Entity(after, "A|1").persist(4, 5, 6);
    assertThatThrownBy(() -> lastOffset(after, offset)).hasMessageContaining("before a restore");
    assertThatThrownBy(() -> lastOffset(before, offset))
        .hasMessageContaining("Restart the actor system");
  }

  @Test
  void entitiesAndOffsetsFollowAMove() {
    second.startAll();
    ActorSystem system =
        start("varve.pekko.journal.other-clusters = [{ target = \"" + second.addresses() + "\" }]");
    Entity entity = new Entity(system, "A|1");
    entity.persist(1);
    entity.snapshot();
    Offset offset = lastOffset(system, Offset.noOffset());

    run("log move pekko --yes --to " + second.addresses());

    entity.persist(2);
    assertThat(new Entity(system, "A|1").state()).isEqualTo("12");
    assertThat(lastOffset(system, offset)).isNotEqualTo(offset);
  }

  @Test
  void missingLogIsNamed() {
    Entity entity = new Entity(start("varve.pekko.journal.log = absent"), "a");

    assertThatThrownBy(entity::state)
        .isInstanceOf(LogNotFoundException.class)
        .hasMessageContaining("absent-snapshots");
  }
}
