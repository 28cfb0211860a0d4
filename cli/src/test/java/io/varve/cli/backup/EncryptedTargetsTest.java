package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.testing.Eventually;
import io.varve.testing.ProgramRun;
import io.varve.testing.nodes.TestCluster;
import io.varve.testing.processes.QuickJava;
import io.varve.testing.processes.Release;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Command line processes, released and current, on an encrypted directory and bucket. */
@ExtendWith(SharedCluster.class)
@Tag("system")
class EncryptedTargetsTest {
  private static final String BUCKET = "s3://backups/varve";
  static final List<String> BEFORE_ENCRYPTION = List.of("f9b5774", "ffc1fc0", "6967b4a", "836df55");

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

  private List<S3Object> objects() {
    return store.s3.listObjectsV2(list -> list.bucket("backups")).contents();
  }

  private static List<String> launcher(String release) {
    return List.of(Release.of(release).distribution().orElseThrow().resolve("varve").toString());
  }

  private String backUp(Cli cli, String target) {
    return cli.with(store.environment())
        .run("backup", target, "--key-file", key, "--json")
        .done()
        .get("backup")
        .asText();
  }

  @ParameterizedTest
  @FieldSource("BEFORE_ENCRYPTION")
  void olderCommandLineFailsInADirectoryBeforeItWritesOrPrunes(
      String release, Cli cli, TestCluster cluster) throws Exception {
    List<String> released = launcher(release);
    String target = root.resolve("target").toString();
    String name = backUp(cli, target);
    var before = BackupEncryptionTest.contents(root);

    ProgramRun backup = run(released, cluster, "backup", target, "--keep", "1");

    assertThat(backup.exit()).as(backup.output()).isPositive();
    assertThat(backup.output()).contains(target + "/backups");
    assertThat(run(released, cluster, "backup", target, "--key-file", key).exit()).isEqualTo(2);
    assertThat(BackupEncryptionTest.contents(root)).isEqualTo(before);
    assertThat(run(released, cluster, "backup", "delete", target, "--backup", name).exit())
        .isPositive();
    cli.run("backup", "verify", target, "--key-file", key, "--backup", name, "--json").done();
    cli.run("backup", target, "--key-file", key, "--keep", "1", "--json").done();
  }

  @ParameterizedTest
  @FieldSource("BEFORE_ENCRYPTION")
  void olderCommandLineWarnsInABucketAndItsPlainBackupIsDetected(
      String release, Cli cli, TestCluster cluster) throws Exception {
    String name = backUp(cli, BUCKET);
    List<S3Object> before = objects();

    assertThat(run(launcher(release), cluster, "backup", BUCKET, "--keep", "1").output())
        .contains("This target is encrypted")
        .doesNotContain("OutOfMemoryError");

    assertThat(objects()).containsAll(before);
    Cli.Result verified = cli.run("backup", "verify", BUCKET, "--key-file", key, "--backup", name);
    assertThat(verified.out()).contains("sound");
    assertThat(verified.err()).contains("also holds plain text");
    assertThat(cli.run("backup", BUCKET, "--key-file", key).err())
        .contains("it holds unencrypted files");
  }

  @Test
  void bucketIsSharedWithTheReleaseThatWritesAGuardFile() throws Exception {
    List<String> released = launcher("38875f8");
    // That release verifies only stores of its own format level.
    try (TestCluster cluster =
        TestCluster.whole(
            root.resolve("data"),
            1,
            config -> config.raftBuilder().storeBuilder().formatLevel(7))) {
      cluster.start().awaitReady();
      Cli cli = new Cli().with("VARVE_TARGET", cluster.target());
      backUp(cli, BUCKET);
      assertThat(objects()).noneMatch(object -> object.key().endsWith("guard.json"));

      assertThat(run(released, cluster, "backup", BUCKET, "--key-file", key).output())
          .contains("is complete");
      cli.run("backup", BUCKET, "--key-file", key, "--keep", "1", "--json").done();

      assertThat(objects()).anyMatch(object -> object.key().endsWith("guard.json"));
      assertThat(run(released, cluster, "backup", "verify", BUCKET, "--key-file", key).output())
          .contains("sound: ");
    }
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
