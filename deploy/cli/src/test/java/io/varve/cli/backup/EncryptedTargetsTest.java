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
import java.util.Map;
import java.util.Random;
import org.gaul.s3proxy.junit.S3ProxyExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.S3Client;

/** Command line processes, released and current, on an encrypted directory and bucket. */
@ExtendWith(SharedCluster.class)
@Tag("system")
class EncryptedTargetsTest {
  private static final String BUCKET = "s3://backups/varve";

  @RegisterExtension
  private final S3ProxyExtension store =
      S3ProxyExtension.builder().withCredentials("a-key", "a-secret").build();

  @TempDir Path root;
  @AutoClose private S3Client s3;
  private Map<String, String> environment;
  private String key;

  @BeforeEach
  void createBucketAndKey() {
    s3 =
        S3Client.builder()
            .endpointOverride(store.getUri())
            .region(Region.US_EAST_1)
            .forcePathStyle(true)
            .credentialsProvider(
                StaticCredentialsProvider.create(AwsBasicCredentials.create("a-key", "a-secret")))
            .build();
    s3.createBucket(bucket -> bucket.bucket("backups"));
    environment =
        Map.of(
            "AWS_ACCESS_KEY_ID",
            "a-key",
            "AWS_SECRET_ACCESS_KEY",
            "a-secret",
            "AWS_ENDPOINT_URL",
            store.getUri().toString());
    key = root.resolve("key").toString();
    new Cli().run("backup", "keygen", "--out", key, "--json").done();
  }

  private ProgramRun run(List<String> program, TestCluster cluster, String... arguments)
      throws Exception {
    List<String> command = new ArrayList<>(List.of("env", "VARVE_TARGET=" + cluster.target()));
    environment.forEach((name, value) -> command.add(name + "=" + value));
    command.addAll(program);
    command.addAll(List.of(arguments));
    return ProgramRun.of(root, Eventually.TIMEOUT, command.toArray(String[]::new));
  }

  private List<Object> stored() throws Exception {
    return List.of(
        BackupEncryptionTest.contents(root),
        s3.listObjectsV2(list -> list.bucket("backups")).contents());
  }

  @Test
  void releasedCommandLineFailsBeforeItWritesOrPrunes(Cli cli, TestCluster cluster)
      throws Exception {
    List<String> released =
        List.of(Release.of("836df55").distribution().orElseThrow().resolve("varve").toString());
    for (String target : List.of(root.resolve("target").toString(), BUCKET)) {
      String name =
          cli.with(environment)
              .run("backup", target, "--key-file", key, "--json")
              .done()
              .get("backup")
              .asText();
      List<Object> before = stored();

      ProgramRun backup = run(released, cluster, "backup", target, "--keep", "1");

      assertThat(backup.exit()).as(backup.output()).isPositive();
      assertThat(backup.output())
          .contains(target.equals(BUCKET) ? "This target is encrypted" : target + "/backups");
      assertThat(run(released, cluster, "backup", target, "--key-file", key).exit()).isEqualTo(2);
      assertThat(stored()).isEqualTo(before);
      assertThat(run(released, cluster, "backup", "delete", target, "--backup", name).exit())
          .isPositive();
      cli.run("backup", "verify", target, "--key-file", key, "--backup", name, "--json").done();
      cli.run("backup", target, "--key-file", key, "--keep", "1", "--json").done();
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
                    "-XX:+ExitOnOutOfMemoryError")));
    current.add("io.varve.cli.Varve");
    try (TestCluster cluster = TestCluster.whole(root.resolve("data"), 1)) {
      cluster.start().awaitReady();
      try (VarveClient client = VarveClient.builder().target(cluster.target()).build()) {
        Random random = new Random(1);
        for (int i = 0; i < 640; i++) {
          byte[] data = new byte[512 << 10];
          random.nextBytes(data);
          var unused = client.append(NewEvent.builder("s", "T").data(data).build());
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
