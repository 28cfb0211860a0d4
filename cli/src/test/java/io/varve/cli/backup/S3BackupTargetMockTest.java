package io.varve.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import io.varve.cli.Cli;
import io.varve.cli.SharedCluster;
import io.varve.cli.Varve;
import io.varve.testing.Programs;
import io.varve.testing.processes.QuickJava;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;

/**
 * Tests transient failures, archived objects and role credentials in S3. All requests go to a
 * {@link MockAws}.
 */
@ExtendWith(SharedCluster.class)
@Tag("integration")
class S3BackupTargetMockTest {
  private static final String TARGET = "s3://backups/varve";

  @TempDir Path directory;
  private MockAws aws;
  private Cli cli;

  @BeforeEach
  void start(Cli unconfigured) throws IOException {
    aws = new MockAws();
    cli = unconfigured.with(aws.environment());
  }

  @AfterEach
  void stop() {
    aws.close();
  }

  @Test
  void transientErrorsAreRetriedUpToMaxAttempts() {
    aws.failures.set(4);
    Cli.Result retried = cli.run("backup", TARGET, "--json");
    assertThat(retried.done().get("outcome").asString()).isEqualTo("complete");
    assertThat(retried.err()).contains("attempt 5 of 22 in 2.0 s");

    aws.failures.set(2);
    Cli.Result exhausted = cli.with("AWS_MAX_ATTEMPTS", "2").run("backup", "list", TARGET);
    assertThat(exhausted.exit()).isOne();
    assertThat(exhausted.err()).contains("the store returned SlowDown");
  }

  @Test
  void pruningTreatsNoSuchKeyAsDeleted() {
    JsonNode first = cli.run("backup", TARGET, "--json").done();

    assertThat(cli.run("backup", TARGET, "--keep=1", "--json").done().get("deleted"))
        .containsExactly(first.get("backup"));
  }

  @Tag("extended")
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void archivedChunksAreReportedAndReplaced(boolean tiered) {
    aws.tiered = tiered;
    cli.run("backup", TARGET, "--json").done();
    aws.objects.keySet().stream().filter(key -> key.contains("/files/")).forEach(aws.archived::add);
    Cli.Result archived = cli.run("backup", "verify", TARGET);
    assertThat(archived.exit()).isOne();
    assertThat(archived.err()).contains(messages(aws.archived, " is archived"));

    JsonNode next = cli.run("backup", TARGET, "--json").done();

    assertThat(next.get("copiedBytes")).isEqualTo(next.get("bytes"));
    cli.run("backup", "verify", TARGET, "--json").done();
  }

  @Test
  void readableTieredChunksAreReusedAfterOneRequestEach() {
    aws.tiered = true;
    cli.run("append", "--source=tiered", "--type=Set", "--json").done();
    cli.run("backup", TARGET, "--json").done();
    List<String> chunks =
        aws.objects.keySet().stream().filter(key -> key.contains("/files/")).toList();
    aws.requests.clear();

    cli.run("backup", TARGET, "--keep=2", "--json").done();

    assertThat(chunks)
        .anyMatch(
            key -> aws.requests.stream().filter(request -> request.contains(key)).count() == 1);
  }

  @Test
  void verifyNamesEveryDeniedObject() {
    cli.run("backup", TARGET, "--json").done();
    aws.objects.keySet().stream().filter(key -> key.contains("/files/")).forEach(aws.denied::add);

    assertThat(cli.run("backup", "verify", TARGET).err())
        .contains(messages(aws.denied, " is unreadable"));
  }

  private static List<String> messages(Set<String> keys, String problem) {
    return keys.stream().map(key -> key.substring("varve/".length()) + problem).toList();
  }

  @Test
  void otherProgramsObjectsAreIgnoredAndKept() {
    List<String> foreign =
        List.of("varve/encrypted-files/", "varve/backups/db/1.json", "varve/backups/db.json");
    foreign.forEach(key -> aws.objects.put(key, new byte[0]));
    aws.denied.add(foreign.get(0));

    cli.run("backup", TARGET, "--keep=1", "--json").done();
    cli.run("backup", "verify", TARGET, "--json").done();

    assertThat(aws.objects.keySet()).containsAll(foreign);
  }

  @Test
  void unreadableJsonAmongManifestsStopsOnlyPruning() {
    aws.objects.put("varve/backups/db.json", new byte[0]);
    aws.denied.add("varve/backups/db.json");

    cli.run("backup", TARGET, "--json").done();
    cli.run("backup", "verify", TARGET, "--json").done();

    Cli.Result pruned = cli.run("backup", TARGET, "--keep=1");
    assertThat(pruned.exit()).isOne();
    assertThat(pruned.err()).contains("backups/db.json is unreadable", "may be a renamed manifest");
  }

  @Test
  void bucketThatRequiresSseS3AcceptsBackupsAndPruning() {
    aws.requiredEncryption = Map.of(MockAws.SSE, "AES256");
    assertBackupFails(1, "requires encryption, set VARVE_S3_SSE to AES256 (SSE-S3), aws:kms");

    cli.with("VARVE_S3_SSE", "AES256").run("backup", TARGET, "--json").done();
    assertThat(cli.run("backup", TARGET, "--keep=1", "--json").done().get("deleted")).hasSize(1);
  }

  @Tag("extended")
  @ParameterizedTest
  @ValueSource(strings = {"aws:kms", "aws:kms:dsse"})
  void bucketThatRequiresSseKmsAcceptsTheDefaultOrItsOwnKey(String algorithm) {
    aws.requiredEncryption = Map.of(MockAws.SSE, algorithm);
    cli.with("VARVE_S3_SSE", "AES256");
    assertBackupFails(1, "policy allows VARVE_S3_SSE=AES256");
    cli.with("VARVE_S3_SSE", algorithm).run("backup", TARGET, "--json").done();

    String key = "arn:aws:kms:eu-west-1:111122223333:key/backups";
    aws.requiredEncryption = Map.of(MockAws.SSE, algorithm, MockAws.SSE + "-aws-kms-key-id", key);
    assertBackupFails(1, "VARVE_S3_SSE=" + algorithm + " without VARVE_S3_SSE_KMS_KEY_ID");
    cli.with("VARVE_S3_SSE_KMS_KEY_ID", "other");
    assertBackupFails(1, "with VARVE_S3_SSE_KMS_KEY_ID=other");
    cli.with("VARVE_S3_SSE_KMS_KEY_ID", key + "\n").run("backup", TARGET, "--json").done();

    cli.with("VARVE_S3_SSE", "").with("VARVE_S3_SSE_KMS_KEY_ID", "");
    cli.run("backup", "verify", TARGET, "--json").done();
  }

  @ParameterizedTest
  @CsvSource({
    "kms, '', 'VARVE_S3_SSE must be AES256 (SSE-S3), aws:kms (SSE-KMS) or aws:kms:dsse (DSSE-KMS): kms'",
    "'', key, VARVE_S3_SSE_KMS_KEY_ID requires VARVE_S3_SSE=aws:kms",
    "AES256, key, VARVE_S3_SSE_KMS_KEY_ID requires VARVE_S3_SSE=aws:kms",
    "aws:kms, a key, VARVE_S3_SSE_KMS_KEY_ID is not a key"
  })
  void invalidEncryptionFailsBeforeAnyRequest(String algorithm, String key, String message) {
    cli.with("VARVE_S3_SSE", algorithm).with("VARVE_S3_SSE_KMS_KEY_ID", key);

    assertBackupFails(2, message);
    assertThat(aws.requests).isEmpty();
  }

  private void assertBackupFails(int exit, String message) {
    Cli.Result result = cli.run("backup", TARGET);
    assertThat(result.err()).contains(message);
    assertThat(result.exit()).isEqualTo(exit);
  }

  @Test
  void webIdentityTokenIsExchangedForCredentials() throws IOException {
    Path token = Files.writeString(directory.resolve("token"), "a-token");
    cli.with("AWS_ROLE_ARN", "arn:aws:iam::1:role/backups");
    assertThat(cli.run("backup", "list", TARGET, "--s3-credentials=web-identity").err())
        .contains("missing environment variable AWS_WEB_IDENTITY_TOKEN_FILE");

    Cli.Result result =
        cli.with("AWS_WEB_IDENTITY_TOKEN_FILE", token.toString())
            .run("backup", "list", TARGET, "--s3-credentials=web-identity");

    assertThat(result.out()).as(result.toString()).isEqualTo("no backups\n");
    assertThat(aws.requests).isNotEmpty().allMatch(request -> request.contains(MockAws.ROLE_KEY));
  }

  /** Uses a subprocess, because the SDK reads these addresses from the real environment. */
  @Tag("system")
  @ParameterizedTest
  @ValueSource(strings = {"container", "instance"})
  void roleCredentialsWorkWithVirtualHostedAddressing(String kind) throws IOException {
    Path hosts = Files.writeString(directory.resolve("hosts"), "127.0.0.1 backups.store.test\n");
    List<String> command =
        new ArrayList<>(
            List.of(
                "env",
                "-i",
                "AWS_ENDPOINT_URL=http://store.test:" + aws.port(),
                "AWS_CONTAINER_CREDENTIALS_FULL_URI=" + aws.url() + "/role",
                "AWS_EC2_METADATA_SERVICE_ENDPOINT=" + aws.url()));
    command.addAll(QuickJava.command(List.of("-Djdk.net.hosts.file=" + hosts)));
    command.addAll(List.of(Varve.class.getName(), "backup", "list", TARGET));
    command.addAll(List.of("--s3-addressing=host", "--s3-credentials=" + kind));

    assertThat(Programs.run(command)).contains("no backups");
    assertThat(aws.requests)
        .isNotEmpty()
        .allMatch(request -> request.startsWith("backups.store.test:" + aws.port() + "/ "))
        .allMatch(request -> request.contains(MockAws.ROLE_KEY));
  }
}
