package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.SharedCluster;
import io.varve.testing.Checkout;
import io.varve.testing.Markdown;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Collectors;
import org.gaul.s3proxy.junit.S3ProxyExtension;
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

/** Backups in an S3-compatible store on this machine, which checks signatures. */
@ExtendWith(SharedCluster.class)
@Tag("integration")
class BackupToS3Test {
  private static final String TARGET = "s3://backups/varve/one";

  @RegisterExtension
  private final S3ProxyExtension store =
      S3ProxyExtension.builder().withCredentials("a-key", "a-secret").build();

  private S3Client s3;

  @BeforeEach
  void makeABucket() {
    s3 =
        S3Client.builder()
            .endpointOverride(store.getUri())
            .region(Region.US_EAST_1)
            .forcePathStyle(true)
            .credentialsProvider(
                StaticCredentialsProvider.create(AwsBasicCredentials.create("a-key", "a-secret")))
            .build();
    s3.createBucket(bucket -> bucket.bucket("backups"));
  }

  private Cli configured(Cli cli) {
    return cli.with("AWS_ACCESS_KEY_ID", "a-key")
        .with("AWS_SECRET_ACCESS_KEY", "a-secret")
        .with("AWS_ENDPOINT_URL", store.getUri().toString());
  }

  private static JsonNode done(Cli.Result result) {
    assertThat(result.exit()).as(result.toString()).isZero();
    return result.onlyJson();
  }

  @Test
  void backupsAreMadeListedVerifiedAndDeleted(Cli unconfigured) {
    Cli cli = configured(unconfigured);
    cli.run("append", "--source", "s3", "--type", "T");

    JsonNode first = done(cli.run("backup", TARGET, "--json"));
    JsonNode second = done(cli.run("backup", TARGET, "--json"));
    assertThat(second.get("copiedBytes").asLong()).isLessThan(first.get("copiedBytes").asLong());
    assertThat(cli.run("backup", "list", TARGET, "--json").json()).hasSize(2);
    assertThat(done(cli.run("backup", "verify", TARGET, "--json")).get("backup"))
        .isEqualTo(second.get("backup"));

    JsonNode third = done(cli.run("backup", TARGET + "/", "--json", "--keep", "1"));
    assertThat(third.get("deleted")).hasSize(2);
    assertThat(done(cli.run("backup", "verify", TARGET, "--json")).get("backup"))
        .isEqualTo(third.get("backup"));
    assertThat(s3.listObjectsV2(list -> list.bucket("backups")).contents())
        .allMatch(
            object ->
                object.key().matches("varve/one/(files|backups|revocations|withdrawals)/[^/]+"));
  }

  @Tag("system")
  @Test
  void theManualsCommandsWork(TestCluster cluster, @TempDir Path directory) throws Exception {
    s3.createBucket(bucket -> bucket.bucket("company-backups"));
    String commands =
        Markdown.blocks(Checkout.file("docs/backup.md"), "sh").stream()
            .filter(block -> block.contains("s3://"))
            .collect(Collectors.joining());

    String printed =
        new DocumentedCommands(directory)
            .run(
                commands,
                Map.of(
                    "VARVE_TARGET",
                    cluster.target(),
                    "AWS_ACCESS_KEY_ID",
                    "a-key",
                    "AWS_SECRET_ACCESS_KEY",
                    "a-secret",
                    "AWS_ENDPOINT_URL",
                    store.getUri().toString(),
                    "PATH",
                    directory + ":" + System.getenv("PATH")));

    assertThat(printed).contains(" is complete: ").contains("BACKUP");
  }

  @Test
  void aDamagedFileIsNamed(Cli unconfigured) {
    Cli cli = configured(unconfigured);
    done(cli.run("backup", TARGET, "--json"));
    String key =
        s3.listObjectsV2(list -> list.bucket("backups").prefix("varve/one/files/"))
            .contents()
            .get(0)
            .key();
    s3.deleteObject(delete -> delete.bucket("backups").key(key));

    Cli.Result result = cli.run("backup", "verify", TARGET);

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains(key.replace("varve/one/", "") + " is missing");
  }

  @Test
  void whatTheStoreRefusesIsSaid(Cli unconfigured) {
    Cli cli = configured(unconfigured);
    refused(cli, 1, "NoSuchBucket", "s3://nowhere/varve");
    refused(
        cli.with("AWS_SECRET_ACCESS_KEY", "another"),
        1,
        "cannot use " + TARGET + ": the store returned SignatureDoesNotMatch",
        TARGET);
  }

  /** Before anybody is asked anything. */
  @Test
  void whatTheEnvironmentLacksIsSaid(Cli cli) {
    refused(cli, 2, "TARGET: missing environment variable AWS_ACCESS_KEY_ID", TARGET);
    cli.with("AWS_ACCESS_KEY_ID", "a-key");
    refused(cli, 2, "TARGET: missing environment variable AWS_SECRET_ACCESS_KEY", TARGET);
    cli.with("AWS_SECRET_ACCESS_KEY", "a-secret");
    refused(cli, 2, "TARGET: set AWS_REGION, or AWS_ENDPOINT_URL", TARGET);
    refused(cli.with("AWS_ENDPOINT_URL", "x"), 2, "AWS_ENDPOINT_URL is not https://HOST", TARGET);
    configured(cli);
    for (String name : new String[] {"s3://", "s3://Backups", "s3:/x", "http://127.0.0.1/x"}) {
      refused(cli, 2, "TARGET: '" + name + "' is not s3://BUCKET/PREFIX", name);
    }
  }

  private static void refused(Cli cli, int exit, String message, String target) {
    Cli.Result result = cli.run("backup", "list", target);
    assertThat(result.exit()).as(result.toString()).isEqualTo(exit);
    assertThat(result.err()).contains(message);
  }
}
