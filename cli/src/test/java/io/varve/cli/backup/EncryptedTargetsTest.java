package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.ProgramRun;
import io.varve.testing.nodes.TestCluster;
import io.varve.testing.processes.QuickJava;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Command line processes on an encrypted directory and bucket. */
@Tag("system")
class EncryptedTargetsTest {
  private static final String BUCKET = "s3://backups/varve";

  @RegisterExtension private final TestBucket store = new TestBucket();

  @TempDir Path root;
  private String key;

  @BeforeEach
  void createKey() {
    key = root.resolve("key").toString();
    new Cli().run("backup", "keygen", "--out", key, "--json").done();
  }

  private ProgramRun run(List<String> program, TestCluster cluster, String... arguments)
      throws Exception {
    List<String> command = new ArrayList<>(List.of("env", "VARVE_TARGET=" + cluster.target()));
    store.environment().forEach((name, value) -> command.add(name + "=" + value));
    command.addAll(program);
    command.addAll(List.of(arguments));
    return ProgramRun.of(root, Eventually.TIMEOUT.multipliedBy(3), command.toArray(String[]::new));
  }

  @Test
  void fullChunksFitTheLaunchersHeap() throws Exception {
    List<String> current =
        new ArrayList<>(
            QuickJava.command(
                List.of(
                    "-Xmx512m",
                    "-XX:MaxDirectMemorySize=128m",
                    "-XX:+UseSerialGC",
                    // As in the launcher: without this, encryption is twenty times slower.
                    "-XX:CompileCommand=quiet",
                    "-XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.*::*,0.001",
                    "-XX:CompileCommand=BackgroundCompilation,com.sun.crypto.provider.*::*,false",
                    "-XX:+ExitOnOutOfMemoryError")));
    current.add("io.varve.cli.Varve");
    try (TestCluster cluster = TestCluster.whole(root.resolve("data"), 1)) {
      cluster.start().awaitReady();
      try (VarveClient client = VarveClient.builder().target(cluster.target()).build()) {
        Random random = new Random(1);
        for (int i = 0; i < 640; i++) {
          byte[] data = new byte[512 << 10];
          random.nextBytes(data);
          var _ = client.append(NewEvent.builder("s", "T").data(data).build());
        }
      }
      for (String target : List.of("target", BUCKET)) {
        assertThat(run(current, cluster, "backup", target, "--key-file", key).output())
            .containsPattern("is complete: 3\\d\\d\\S* MiB");
        assertThat(run(current, cluster, "backup", "verify", target, "--key-file", key).output())
            .contains("sound: ");
      }
    }
  }
}
