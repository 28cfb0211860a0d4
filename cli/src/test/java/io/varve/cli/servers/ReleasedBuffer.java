package io.varve.cli.servers;

import static io.varve.client.localfirst.LocalIntent.State.ACCEPTED;
import static io.varve.client.localfirst.LocalIntent.State.PENDING;
import static io.varve.client.localfirst.LocalIntent.State.REFUSED;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.localfirst.LocalBuffer;
import io.varve.client.localfirst.LocalIntent;
import io.varve.testing.Eventually;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/**
 * Checks the buffers that {@link BufferFixture} and {@link RestoredBufferFixture} have written with
 * a released client.
 */
final class ReleasedBuffer {
  private static final List<String> WRITTEN =
      List.of(
          "sent-event",
          "accepted",
          "refused",
          "undecided",
          "unacknowledged",
          "unsent-event",
          "unsent");
  private static final List<String> VISIBLE =
      WRITTEN.stream().filter(seat -> !seat.equals("refused")).toList();

  private ReleasedBuffer() {}

  /** The buffer is intact offline. Online, each event is sent once and each intent decided once. */
  static void assertResumes(Path directory, String target) throws Exception {
    assertIntact(directory);
    try (Gateway gateway = Gateway.start(directory, target, BufferFixture.LOG);
        VarveClient client = VarveClient.builder().target(target).build();
        LocalBuffer buffer = BufferFixture.open(gateway.awaitAddress(), directory)) {
      BufferFixture.decideAll(client, buffer);
      assertThat(buffer.intents())
          .extracting(LocalIntent::state)
          .containsExactly(ACCEPTED, REFUSED, ACCEPTED, ACCEPTED, ACCEPTED);
      assertSentOnce(
          buffer, new Cli().run("export", "--target", target, "--log", BufferFixture.LOG).json());
    }
  }

  /** The cut events wait for a retry, which undoes no write from after the restore. */
  static void assertResumesAfterRestore(Path directory, String target) throws Exception {
    assertIntactAfterRestore(directory);
    try (Gateway gateway = Gateway.start(directory, target, RestoredBufferFixture.LOG);
        VarveClient client = VarveClient.builder().target(target).build();
        LocalBuffer buffer = BufferFixture.open(gateway.awaitAddress(), directory)) {
      VarveClient log = client.log(RestoredBufferFixture.LOG);
      RestoredBufferFixture.overwrite(buffer, log, "overwritten-later");

      buffer.retry();
      buffer.landed().get(1, TimeUnit.MINUTES);

      assertThat(
              log.read(ReadOptions.builder().source(RestoredBufferFixture.NOTES).build()).stream())
          .map(note -> note.key() + "=" + note.data().toUtf8())
          .containsExactly(
              "overwritten=\"other\"", "overwritten-later=\"other\"", "untouched=\"own\"");
      assertThat(buffer.rejected()).isEmpty();
    }
  }

  private static void assertIntactAfterRestore(Path directory) {
    try (LocalBuffer buffer = BufferFixture.openOffline(directory)) {
      assertThat(buffer.rejected())
          .allMatch(rejected -> rejected.problem().code().equals("CUT_BY_RESTORE"))
          .map(rejected -> rejected.event().key())
          .isEqualTo(RestoredBufferFixture.CUT);
      NewEvent person = buffer.source(RestoredBufferFixture.PEOPLE).state().get("1").event();
      assertThat(person.data().toUtf8()).isEqualTo("{\"name\":null,\"age\":36}");
      assertThat(person.metadata().toUtf8()).isEqualTo("{\"agent\":null,\"trace\":\"t\"}");
      assertThat(person.tags()).contains("region:eu").doesNotContain("email:ada");
    }
  }

  private static void assertIntact(Path directory) {
    try (LocalBuffer buffer = BufferFixture.openOffline(directory)) {
      assertThat(buffer.status().pending()).isEqualTo(3);
      assertThat(buffer.intents())
          .extracting(LocalIntent::state)
          .containsExactly(ACCEPTED, REFUSED, PENDING, PENDING, PENDING);
      assertThat(buffer.intents().get(1).reason()).isEqualTo("SoldOut");
      assertThat(buffer.source(BufferFixture.SOURCE).state()).containsOnlyKeys(VISIBLE);
    }
  }

  private static void assertSentOnce(LocalBuffer buffer, List<JsonNode> log) {
    List<JsonNode> sent = log.stream().filter(event -> event.has("clientSeq")).toList();
    assertThat(sent)
        .allMatch(event -> event.get("clientId").asString().equals(buffer.clientId()))
        .allMatch(event -> event.get("bufferId").asString().equals(buffer.bufferId()))
        .extracting(event -> event.at("/data/seat").asString())
        .isEqualTo(WRITTEN);
    assertThat(sent.get(WRITTEN.indexOf("unsent")).at("/metadata/buildsOn"))
        .isEqualTo(sent.get(WRITTEN.indexOf("unacknowledged")).get("id"));
    assertThat(log)
        .filteredOn(event -> event.get("source").asString().equals(BufferFixture.SOURCE))
        .extracting(event -> event.get("key").asString())
        .containsExactlyInAnyOrderElementsOf(VISIBLE);
  }

  private record Gateway(Cli.Running running) implements AutoCloseable {
    static Gateway start(Path buffer, String target, String log) throws IOException {
      Path config =
          Files.writeString(
              buffer.resolveSibling("gateway.yaml"),
              "{targets: '%s', log: %s, listen: '127.0.0.1:0', identity: {mode: open}}"
                  .formatted(target, log));
      return new Gateway(new Cli().start("gateway", "--config", config.toString()));
    }

    URI awaitAddress() {
      Eventually.holds(running::err, () -> running.out().endsWith("\n"));
      return URI.create(running.out().strip().replace("ready http=", "http://"));
    }

    @Override
    public void close() {
      running.stop();
      running.result().join();
    }
  }
}
