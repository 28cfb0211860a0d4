package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.cli.Cli;
import io.varve.gateway.identity.ClientKeyPair;
import io.varve.node.config.HostAndPort;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Eventually;
import io.varve.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A target that holds the backups of several logs: restored from each other, or unrelated. */
@Timeout(180)
class SeveralLogsTest {
  @TempDir Path root;
  private final String address = Ports.reserveAddress();
  private final String peerAddress = Ports.reserveAddress();
  private final Cli cli = new Cli().with("VARVE_TARGET", address);

  private String target() {
    return root.resolve("target").toString();
  }

  private String config() throws IOException {
    String yaml =
        "{nodeId: n1, dataDirectory: '%s', adminListen: none, members: [{id: n1, clientAddress: '%s', peerAddress: '%s'}]}"
            .formatted(root.resolve("data"), address, peerAddress);
    return "--config=" + Files.writeString(root.resolve("node.yaml"), yaml);
  }

  /** Runs a single node and these commands, backs it up, and takes its disk away. */
  private Cli.Result backUpAfter(String... commands) throws IOException {
    Stream.of(address, peerAddress).forEach(one -> Ports.awaitFree(HostAndPort.parse(one).port()));
    Cli.Running node = new Cli().start("node", config());
    try {
      Eventually.holds(() -> "the node: " + node.err(), () -> node.out().startsWith("ready "));
      for (String command : commands) {
        cli.run((command + " --json").split(" ")).done();
      }
      return cli.run("backup", target(), "--json");
    } finally {
      node.stop();
      node.result().join();
      FileTrees.delete(root.resolve("data"));
    }
  }

  private Cli.Result restore(JsonNode backup) throws IOException {
    return cli.run("restore", target(), config(), "--json", "--backup=" + name(backup));
  }

  private static String name(JsonNode backup) {
    return backup.get("backup").asText();
  }

  @Test
  void aNodeThatBeganAnewDoesNotHideTheBackupsOfItsOldLog() throws Exception {
    JsonNode old = backUpAfter("append --source=precious --type=T").done();
    Cli.Result empty = backUpAfter();
    assertThat(empty.err()).contains("the target holds backups of another: " + name(old));

    Cli.Result refused = cli.run("restore", target(), config());
    assertThat(refused.exit()).isOne();
    assertThat(refused.err()).contains("unrelated logs", name(old), name(empty.done()));

    String delete = "--log=" + empty.done().get("logIdentity").asText();
    assertThat(cli.run("backup", "delete", target(), delete, "--json").done().get("deleted"))
        .containsExactly(empty.done().get("backup"));
    assertThat(cli.run("backup", "delete", target(), "--backup=" + name(old)).err())
        .contains("no backup would be left");
    assertThat(name(cli.run("restore", target(), config(), "--json").done())).isEqualTo(name(old));
  }

  @Test
  void aRestoredLogIsNewerThanItsAncestorAndItsRevocationsHoldForBoth() throws Exception {
    String append = "append --source=s --type=T";
    JsonNode first = backUpAfter(append, append, append, append, append).done();
    cli.run("restore", target(), config(), "--until-position=1", "--json").done();
    String client = ClientKeyPair.generate().publicKey().clientId();
    Cli.Result second = backUpAfter("token revoke --client=" + client);
    assertThat(second.err()).doesNotContain("another");
    assertThat(second.done().get("head").asLong()).isLessThan(first.get("head").asLong());

    JsonNode newest = cli.run("restore", target(), config(), "--json").done();
    assertThat(name(newest)).isEqualTo(name(second.done()));
    assertThat(newest.get("revokedAgain").asInt()).isZero();
    FileTrees.delete(root.resolve("data"));

    assertThat(restore(first).done().get("revokedAgain").asInt()).isOne();
    backUpAfter().done();
    String delete = "--log=" + second.done().get("logIdentity").asText();
    cli.run("backup", "delete", target(), delete, "--json").done();
    assertThat(restore(first).done().get("revokedAgain").asInt()).as("and only once").isOne();
  }
}
