package io.varve.cli.servers;

import static io.varve.client.localfirst.LocalIntent.State.ACCEPTED;
import static io.varve.client.localfirst.LocalIntent.State.PENDING;
import static io.varve.client.localfirst.LocalIntent.State.REFUSED;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.cli.Cli;
import io.varve.client.VarveClient;
import io.varve.client.localfirst.LocalBuffer;
import io.varve.client.localfirst.LocalIntent;
import io.varve.testing.Eventually;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Checks a buffer that {@link BufferFixture} has written with a released client. */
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
    Path config =
        Files.writeString(
            directory.resolveSibling("gateway.yaml"),
            "{targets: '%s', log: %s, listen: '127.0.0.1:0', identity: {mode: open}}"
                .formatted(target, BufferFixture.LOG));
    Cli.Running gateway = new Cli().start("gateway", "--config", config.toString());
    try (VarveClient client = VarveClient.builder().target(target).build();
        LocalBuffer buffer = BufferFixture.open(awaitAddress(gateway), directory)) {
      BufferFixture.decideAll(client, buffer);
      assertThat(buffer.intents())
          .extracting(LocalIntent::state)
          .containsExactly(ACCEPTED, REFUSED, ACCEPTED, ACCEPTED, ACCEPTED);
      assertSentOnce(
          buffer, new Cli().run("export", "--target", target, "--log", BufferFixture.LOG).json());
    } finally {
      gateway.stop();
      gateway.result().join();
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
        .allMatch(event -> event.get("clientId").asText().equals(buffer.clientId()))
        .allMatch(event -> event.get("bufferId").asText().equals(buffer.bufferId()))
        .extracting(event -> event.at("/data/seat").asText())
        .isEqualTo(WRITTEN);
    assertThat(sent.get(WRITTEN.indexOf("unsent")).at("/metadata/buildsOn"))
        .isEqualTo(sent.get(WRITTEN.indexOf("unacknowledged")).get("id"));
    assertThat(log)
        .filteredOn(event -> event.get("source").asText().equals(BufferFixture.SOURCE))
        .extracting(event -> event.get("key").asText())
        .containsExactlyInAnyOrderElementsOf(VISIBLE);
  }

  private static URI awaitAddress(Cli.Running gateway) {
    Eventually.holds(gateway::err, () -> gateway.out().endsWith("\n"));
    return URI.create(gateway.out().strip().replace("ready http=", "http://"));
  }
}
