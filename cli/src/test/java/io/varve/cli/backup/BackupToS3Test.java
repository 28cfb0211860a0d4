package io.varve.cli.backup;

import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.DocumentedCommands;
import io.varve.cli.SharedCluster;
import io.varve.testing.nodes.TestCluster;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Backups in an S3-compatible store on this machine, which checks signatures. */
@ExtendWith(SharedCluster.class)
@Tag("integration")
class BackupToS3Test {
  private static final String TARGET = "s3://backups/varve/one";

  @RegisterExtension private final TestBucket store = new TestBucket();

  private Cli configured(Cli cli) {
    return cli.with(store.environment());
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
    assertThat(store.s3.listObjectsV2(list -> list.bucket("backups")).contents())
        .allMatch(object ->
            object.key().matches("varve/one/(files|backups|revocations|withdrawals)/[^/]+"));
  }

  @Tag("system")
  @Test
  void documentedCommandsWork(TestCluster cluster, @TempDir Path directory) throws Exception {
    store.s3.createBucket(bucket -> bucket.bucket("company-backups"));
    String commands = snippet("backup-to-s3");

    Map<String, String> environment = new HashMap<>(store.environment());
    environment.put("VARVE_TARGET", cluster.target());
    environment.put("PATH", directory + ":" + System.getenv("PATH"));
    String printed = new DocumentedCommands(directory).run(commands, environment);

    assertThat(printed).contains(" is complete: ").contains("BACKUP");
  }

  @Test
  void verifyReportsMissingObject(Cli unconfigured) {
    Cli cli = configured(unconfigured);
    done(cli.run("backup", TARGET, "--json"));
    String key =
        store
            .s3
            .listObjectsV2(list -> list.bucket("backups").prefix("varve/one/files/"))
            .contents()
            .get(0)
            .key();
    store.s3.deleteObject(delete -> delete.bucket("backups").key(key));

    Cli.Result result = cli.run("backup", "verify", TARGET);

    assertThat(result.exit()).isEqualTo(1);
    assertThat(result.err()).contains(key.replace("varve/one/", "") + " is missing");
  }

  @Test
  void missingBucketAndWrongSecretAreReported(Cli unconfigured) {
    Cli cli = configured(unconfigured);
    refused(cli, 1, "NoSuchBucket", "s3://nowhere/varve");
    refused(
        cli.with("AWS_SECRET_ACCESS_KEY", "another"),
        1,
        "cannot use " + TARGET + ": the store returned SignatureDoesNotMatch",
        TARGET);
  }

  /** These checks run before any request. */
  @Test
  void incompleteEnvironmentOrInvalidTargetIsUsageError(Cli cli) {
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
