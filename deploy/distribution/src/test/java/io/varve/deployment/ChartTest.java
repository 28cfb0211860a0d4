package io.varve.deployment;

import static io.varve.deployment.Manifest.YAML;
import static io.varve.testing.Manual.snippet;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import io.varve.cli.backup.BackupCommand;
import io.varve.cli.backup.RestoreCommand;
import io.varve.cli.certs.Authority;
import io.varve.cli.command.Console;
import io.varve.cli.command.GlobalOptions;
import io.varve.cli.command.Lifetime;
import io.varve.config.MemoryBudget;
import io.varve.gateway.GatewayConfig;
import io.varve.gateway.GatewayConfigFile;
import io.varve.node.NodeConfig;
import io.varve.node.config.DataLayout;
import io.varve.node.config.MemberConfig;
import io.varve.testing.Checkout;
import io.varve.testing.Eventually;
import io.varve.testing.ProgramRun;
import io.varve.testing.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import tools.jackson.databind.JsonNode;

/** Tests the output of {@code helm template}, and that the Kustomize files match it. */
@Tag("system")
class ChartTest {

  private static final String GIVEN = "tls.mode=given,tokens.generate=false";
  private static final String AS_KUSTOMIZE = "tls.nodeName=varve-node";
  private static final String VOLUME =
      ",backup.volume.persistentVolumeClaim.claimName=varve-backups";
  private static final String EVERYTHING =
      "housekeeping=true,monitoring.enabled=true,monitoring.labels.release=stack,monitoring.alertLabels.team=data,"
          + "ingress.host=varve.example.com,ingress.className=nginx,ingress.tlsSecret=public,"
          + "backup.target=s3://b/p,backup.secret=keys,backup.keySecret=key,backup.serviceAccountName=role,restore.from=s3://b/p,"
          + "imagePullSecrets={registry},nodes.storage.className=fast,nodes.nodeSelector.disk=ssd,"
          + "nodes.config.founding.dedupWindow=2000000,gateways.config.identity.audience=shop,"
          + "logins[0].issuer=https://login.example.com,logins[0].audience=shop,logins[0].read=public/,"
          + "logins[0].appendTypes=none,logins[0].appendTags=none";

  @TempDir Path directory;

  private static String template(String release, String values) {
    return "helm template " + release + " k8s/chart --namespace shop --set image=varve," + values;
  }

  private static Manifest chart(String release, String values) throws Exception {
    return Manifest.rendered(template(release, values));
  }

  static Stream<Arguments> directories() {
    return Stream.of(
        Arguments.of(
            "single-node",
            "nodes.replicas=1,gateways.replicas=0,nodes.resources.requests.cpu=500m,"
                + "nodes.resources.requests.memory=2Gi,nodes.resources.limits.memory=3Gi"),
        Arguments.of("base backup", "backup.target=/backups/varve" + VOLUME),
        Arguments.of("base restore", "restore.from=/backups/varve" + VOLUME),
        Arguments.of("monitoring", "monitoring.enabled=true,monitoring.alerts=false"));
  }

  @Test
  void housekeepingSetsTheManualsRulesOnlyWhenAsked() throws Exception {
    String rendered =
        Programs.run(
            List.of(
                template("varve", "housekeeping=true")
                    .replace("k8s/chart", Checkout.file("k8s/chart").toString())
                    .split(" ")));
    assertThat(snippet("rules-housekeeping").lines())
        .as("only the first three: an upgrade must not expire more")
        .map(rendered::contains)
        .containsExactly(true, true, true, false);
    assertThat(Checkout.file("k8s/chart/values.yaml")).content().contains("housekeeping: false");
  }

  @ParameterizedTest
  @MethodSource("directories")
  void kustomizeAndChartRenderSameObjects(String directories, String values) throws Exception {
    List<JsonNode> kustomized = new ArrayList<>();
    for (String name : directories.split(" ", -1)) {
      kustomized.addAll(Manifest.rendered("kubectl kustomize k8s/kustomize/" + name).objects());
    }

    List<JsonNode> charted =
        chart("varve", AS_KUSTOMIZE + "," + values + " --skip-tests").objects();

    assertThat(withoutSecretsHook(kustomized))
        .containsExactlyInAnyOrderElementsOf(withoutSecretsHook(charted));
  }

  /** Only the chart's hook has an account of its own, and names the authorities. */
  private static List<String> withoutSecretsHook(List<JsonNode> objects) throws IOException {
    Pattern ofHook =
        Pattern.compile(
            "^\\w+ varve-secrets-hook/|^Job varve-secrets/(metadata|\\S*/serviceAccountName)|--authorities=|/POD_NAMESPACE/");
    return normalized(objects).stream()
        .filter(ofHook.asPredicate().negate())
        .map(line -> line.replace("$(POD_NAMESPACE)", "shop"))
        .toList();
  }

  @Test
  void insecureComponentMatchesTheChartWithoutTls() throws Exception {
    Path k8s = directory.toRealPath().relativize(Checkout.file("k8s").toRealPath());
    Files.writeString(
        directory.resolve("kustomization.yaml"),
        ("resources: [../k8s/kustomize/base]\n" + snippet("kustomize-insecure"))
            .replace("../k8s", k8s.toString()));
    String served = "varve|varve-nodes|varve-gateway";
    Manifest open = chart("varve", "tls.mode=none,networkPolicies=false").select(served);

    assertThat(
            normalized(
                Manifest.rendered("kubectl kustomize " + directory).select(served).objects()))
        .anyMatch(line -> line.endsWith("/VARVE_INSECURE/value = \"true\""))
        .noneMatch(line -> line.contains("VARVE_SECURITY"))
        .containsExactlyInAnyOrderElementsOf(normalized(open.objects()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"tls.mode=generate", "tls.mode=given", "tls.mode=none"})
  void twoRendersAreEqual(String mode) throws Exception {
    String values = EVERYTHING + "," + mode;

    assertThat(chart("varve", values).objects()).isEqualTo(chart("varve", values).objects());
  }

  @Test
  void chartWithGivenSecretsNeedsNoRole() throws Exception {
    assertThat(chart("varve", GIVEN).select("varve-secrets.*").objects()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"backup, CronJob, backup.target", "restore, Job, restore.from"})
  void chartAndComponentGiveTheJobItsKey(String job, String kind, String setting) throws Exception {
    Path k8s = directory.toRealPath().relativize(Checkout.file("k8s/kustomize").toRealPath());
    Files.writeString(
        directory.resolve("kustomization.yaml"),
        "{resources: [%1$s/%2$s], components: [%1$s/backup-encryption]}".formatted(k8s, job));
    String values =
        GIVEN + VOLUME + ",backup.keySecret=varve-backup-key," + setting + "=/backups/varve";

    assertThat(normalized(List.of(chart("varve", values).named(kind, "varve-" + job))))
        .anyMatch(line -> line.contains("--key-file=/etc/varve-backup-key/backup.key"))
        .containsExactlyInAnyOrderElementsOf(
            normalized(Manifest.rendered("kubectl kustomize " + directory).ofKind(kind)));
  }

  /** Fails if {@code varve backup} gains an option of its own that the chart gives the restore. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restoreJobGetsOnlyTheBackupFlagsThatBothCommandsShare(boolean attached) throws Exception {
    GlobalOptions globals = new GlobalOptions();
    Console console = Console.system(new Lifetime.OfProcess());
    List<Object> fieldsOfRestore =
        options(new RestoreCommand(globals, console), globals).stream()
            .map(OptionSpec::userObject)
            .toList();
    List<String> flags = new ArrayList<>();
    List<String> shared = new ArrayList<>();
    for (OptionSpec option : options(new BackupCommand(globals, console), globals)) {
      // Not by name: both commands have a --data, with different meanings.
      boolean isShared = fieldsOfRestore.contains(option.userObject());
      for (String name : option.usageHelp() ? new String[0] : option.names()) {
        List<String> words =
            attached
                ? List.of(name + "=x")
                : option.arity().max() == 0 ? List.of(name) : List.of(name, "x");
        flags.addAll(words);
        shared.addAll(isShared ? words : List.of());
      }
    }

    Manifest all = withFlags(String.join(",", flags), "--pause-timers");

    assertThat(shared).anyMatch(word -> word.startsWith("--key-file")).isNotEqualTo(flags);
    assertThat(arguments(all.named("CronJob", "varve-backup")))
        .endsWith(flags.toArray(String[]::new));
    assertThat(String.join(" ", arguments(all.named("Job", "varve-restore"))))
        .isEqualTo(
            "restore s3://b/p --config /dev/null %s --pause-timers", String.join(" ", shared));
  }

  /** The command line rejects a repeated flag, and any flag after {@code --}. */
  @Test
  void restoreFlagsReplaceThoseOfTheBackup() throws Exception {
    Manifest all =
        withFlags("--s3-addressing,host,--s3-credentials=container,--", "--s3-addressing=path");

    assertThat(arguments(all.named("Job", "varve-restore")))
        .endsWith("/dev/null", "--s3-credentials=container", "--s3-addressing=path");
  }

  @Test
  void backupFlagsReplaceThoseOfTheChart() throws Exception {
    JsonNode job = withFlags("--keep-days=7", "--pause-timers").named("CronJob", "varve-backup");

    assertThat(arguments(job.at("/spec/jobTemplate")))
        .containsExactly("backup", "s3://b/p", "--deadline", "60", "--keep-days=7");
  }

  private static List<OptionSpec> options(Object... annotated) {
    return Stream.of(annotated)
        .flatMap(one -> CommandSpec.forAnnotatedObject(one).options().stream())
        .toList();
  }

  private static Manifest withFlags(String ofBackup, String ofRestore) throws Exception {
    return chart(
        "varve",
        GIVEN
            + ",backup.target=s3://b/p,restore.from=s3://b/p,backup.flags={%s},restore.flags={%s}"
                .formatted(ofBackup, ofRestore));
  }

  private static List<String> arguments(JsonNode job) {
    return Streams.stream(job.findValue("args")).map(JsonNode::asString).toList();
  }

  /** Flattens the objects to one line per value, without tool-specific metadata. */
  private static List<String> normalized(List<JsonNode> objects) throws IOException {
    List<String> lines = new ArrayList<>();
    for (JsonNode object : objects) {
      flatten(
          object.path("kind").asString() + " " + object.at("/metadata/name").asString(),
          object,
          lines);
    }
    Pattern ofHelm =
        Pattern.compile(
            ".*/(app.kubernetes.io/(instance|part-of|managed-by)|helm.sh/.*|varve.io/(config|founders)) = .*");
    // Only the chart's restore is synced together with the nodes. Kustomize's is applied by hand.
    Pattern ofSync =
        Pattern.compile(
            "argoproj.io/(hook|sync-wave) = |^Job varve-restore/\\S*/(podAffinity|command|INSTALLED|pod-name)\\b");
    return lines.stream()
        .filter(ofSync.asPredicate().negate())
        .filter(ofHelm.asMatchPredicate().negate())
        // Kustomize appends a hash to the name of a ConfigMap.
        .map(line -> line.replaceAll("(varve(-gateway)?)-[2456789bcdfghkmt]{10}\\b", "$1"))
        .toList();
  }

  private static void flatten(String path, JsonNode node, List<String> lines) throws IOException {
    if (node.isObject()) {
      for (Map.Entry<String, JsonNode> field : node.properties()) {
        flatten(path + "/" + field.getKey(), field.getValue(), lines);
      }
    } else if (node.isArray()) {
      for (int i = 0; i < node.size(); i++) {
        flatten(
            path + "/" + node.get(i).path("name").asString(Integer.toString(i)),
            node.get(i),
            lines);
      }
    } else if (path.endsWith(".yaml")) {
      flatten(path, YAML.readTree(node.asString()), lines);
    } else {
      lines.add(path + " = " + node);
    }
  }

  @Test
  void fullChartRendersValidObjectsAndLoadableConfigs() throws Exception {
    Manifest all = chart("orders", EVERYTHING);
    for (JsonNode object : all.objects()) {
      Manifest.requireKnown(object);
    }

    NodeConfig node =
        NodeConfig.load(
            write(all, "orders", "varve.yaml"), NodeConfig.overrides().set("nodeId=orders-2"));
    GatewayConfig gateway =
        GatewayConfigFile.load(
            write(all, "orders-gateway", "gateway.yaml"),
            GatewayConfigFile.overrides(),
            MemoryBudget.ofGateway(2L << 30));

    assertThat(node.founding().dedupWindow()).isEqualTo(2_000_000);
    assertThat(gateway.targets())
        .isEqualTo(node.members().stream().map(MemberConfig::clientAddress).toList());
    assertThat(gateway.identity().audience()).isEqualTo("shop");
    assertThat(gateway.identity().issuers()).hasSize(1);
    assertThat(all.only("Ingress").findValuesAsString("path")).contains("/v1").doesNotContain("/");
  }

  @Test
  void gatewaysMountTheCredentialsOfOtherClusters() throws Exception {
    Manifest all =
        chart(
            "varve",
            "gateways.config.otherClusters[0].targets=b:4520,"
                + "gateways.volumes[0].name=b,gateways.volumes[0].secret.secretName=cluster-b,"
                + "gateways.volumeMounts[0].name=b,gateways.volumeMounts[0].mountPath=/etc/b");
    JsonNode pod = all.named("Deployment", "varve-gateway").at("/spec/template/spec");

    assertThat(pod.path("volumes").findValuesAsString("secretName")).contains("cluster-b");
    assertThat(pod.at("/containers/0/volumeMounts").findValuesAsString("mountPath"))
        .contains("/etc/b");
    assertThat(write(all, "varve-gateway", "gateway.yaml"))
        .content()
        .containsSubsequence("otherClusters:", "targets: b:4520");
  }

  private Path write(Manifest manifest, String name, String key) throws IOException {
    JsonNode value = manifest.named("ConfigMap", name).path("data").required(key);
    return Files.writeString(directory.resolve(name + "-" + key), value.asString());
  }

  @Test
  void twoReleasesShareNoNameAndSelectNoneOfEachOthersPods() throws Exception {
    Manifest one = chart("one", EVERYTHING);
    Manifest other = chart("other", EVERYTHING);

    assertThat(one.objects())
        .allMatch(object -> object.at("/metadata/name").asString().matches("(data-)?one(-.*)?"));
    assertThat(
            one.objects().stream()
                .flatMap(object -> object.findValuesAsString("app.kubernetes.io/name").stream()))
        .containsOnly("one", "one-gateway");
    assertThat(one.only("StatefulSet").toString()).contains("one-node.shop");
    assertThat(other.only("StatefulSet").toString()).contains("other-node.shop");
  }

  @Test
  void openShiftGetsARouteThatTrustsTheGateways() throws Exception {
    Manifest all =
        chart("varve", "ingress.host=varve.example.com --api-versions route.openshift.io/v1");
    JsonNode annotations = all.only("Ingress").at("/metadata/annotations");
    String trust =
        annotations.get("route.openshift.io/destination-ca-certificate-secret").asString();

    assertThat(all.only("Ingress").at("/spec/tls").isMissingNode()).isTrue();
    assertThat(annotations.get("route.openshift.io/termination").asString()).isEqualTo("reencrypt");
    assertThat(arguments(all.named("Job", "varve-secrets"))).contains("--route-trust");
    assertThat(all.named("Role", "varve-secrets").findValue("resourceNames"))
        .extracting(JsonNode::asString)
        .contains(trust);
    assertThat(chart("varve", "ingress.host=varve.example.com").only("Ingress").at("/spec/tls"))
        .hasSize(1);
  }

  @Test
  void restoreJobAcceptsOnlyItsOwnUnusedResult() throws Exception {
    String script =
        chart("varve", EVERYTHING)
            .named("Job", "varve-restore")
            .at("/spec/template/spec/containers/0/command/2")
            .asString();
    Path data = directory.resolve("data");
    Path varve =
        Files.writeString(
            directory.resolve("varve"),
            "#!/bin/sh\necho ran; mkdir -p %s; touch %<s/identity\n".formatted(data));
    assertThat(varve.toFile().setExecutable(true)).isTrue();
    UnaryOperator<String> job =
        from ->
            Programs.run(
                List.of(
                    "env",
                    "PATH=" + directory + ":/usr/bin:/bin",
                    "VARVE_DATA_DIRECTORY=" + data,
                    "bash",
                    "-c",
                    script,
                    "varve",
                    "restore",
                    from));

    assertThat(job.apply("a")).contains("ran");
    assertThat(job.apply("a")).contains("an earlier attempt has finished");
    assertThat(job.apply("b")).contains("ran");
    Files.createFile(new DataLayout(data).syncedMarkFile());
    assertThat(job.apply("a")).contains("ran");
  }

  @Test
  void renderedClaimIsNoHookAndIsNeverPruned() throws Exception {
    Manifest all = chart("varve", EVERYTHING);
    JsonNode claim = all.only("PersistentVolumeClaim").at("/metadata/annotations");
    JsonNode job = all.named("Job", "varve-restore").at("/metadata/annotations");

    assertThat(claim.propertyNames()).noneMatch(name -> name.contains("hook"));
    assertThat(claim.path("helm.sh/resource-policy").asString()).isEqualTo("keep");
    assertThat(claim.path("argocd.argoproj.io/sync-options").asString())
        .isEqualTo("Prune=false,Delete=false");
    assertThat(job.path("argocd.argoproj.io/hook").asString()).isEqualTo("Sync");
    assertThat(job.path("argocd.argoproj.io/sync-wave").asInt())
        .isNegative()
        .isEqualTo(claim.path("argocd.argoproj.io/sync-wave").asInt());
  }

  @Test
  void dependencyFollowsItsConditionAndUsesItsOwnName() throws Exception {
    Path charts = Files.createDirectory(directory.resolve("charts"));
    Programs.run(List.of("cp", "-r", Checkout.file("k8s/chart").toString(), charts + "/varve"));
    Files.writeString(
        directory.resolve("Chart.yaml"),
        """
        apiVersion: v2
        name: parent
        version: 1.0.0
        dependencies: [{name: varve, version: "*", condition: varve.enabled}]
        """);
    String values = "image=varve,fullnameOverride=log," + GIVEN + "," + EVERYTHING + ",enabled=";
    String parent =
        "helm template parent %s --namespace shop --set varve.%s"
            .formatted(directory, values.replace(",", ",varve."));

    assertThat(Manifest.rendered(parent + false).objects()).isEmpty();
    assertThat(normalized(Manifest.rendered(parent + true).objects()))
        .isEqualTo(normalized(chart("log", GIVEN + "," + EVERYTHING).objects()));
  }

  @Test
  void everyPodGetsTheLabels() throws Exception {
    assertThat(pods("podLabels.team=all,nodes.podLabels.team=data,gateways.podLabels.team=web"))
        .extracting(pod -> pod.at("/metadata/labels/team").asString())
        .containsExactlyInAnyOrder("data", "web", "all", "all", "all", "all", "all", "all");
  }

  @Test
  void everyPodGetsTheSecurityContexts() throws Exception {
    JsonNode ofPod =
        YAML.readTree(
            "{runAsNonRoot: true, fsGroupChangePolicy: Always, seccompProfile: {type: RuntimeDefault}}");
    JsonNode ofContainer =
        YAML.readTree(
            "{allowPrivilegeEscalation: false, readOnlyRootFilesystem: false, capabilities: {drop: [ALL]}}");

    assertThat(
            pods(
                "arbitraryUid=true,podSecurityContext.fsGroupChangePolicy=Always,containerSecurityContext.readOnlyRootFilesystem=false"))
        .hasSize(8)
        .allSatisfy(pod ->
            assertThat(pod.findValues("securityContext")).containsExactly(ofPod, ofContainer));
  }

  /** Returns the pods and pod templates, with every part of the chart enabled. */
  private static List<JsonNode> pods(String values) throws Exception {
    return chart("varve", EVERYTHING + "," + values).objects().stream()
        .map(object -> object.at("/spec").has("containers") ? object : object.findPath("template"))
        .filter(JsonNode::isObject)
        .toList();
  }

  @Test
  void nodeCertificateVerifiesForEveryHostName() throws Exception {
    String hosts =
        arguments(chart("varve", "tls.extraNames={db.example.com}").named("Job", "varve-secrets"))
            .stream()
            .filter(argument -> argument.startsWith("--host="))
            .findFirst()
            .orElseThrow()
            .substring("--host=".length());
    Authority.open(directory.resolve("authority.p12"))
        .issue(directory, "varve", List.of(hosts.split(",")), Duration.ofHours(1), 1);
    Path authority = directory.resolve("ca.crt");
    Path certificate = directory.resolve("tls.crt");

    for (String name :
        List.of(
            "varve",
            "varve.shop.svc",
            "varve-nodes.shop.svc",
            "varve-6.varve-nodes",
            "varve-0.varve-nodes.shop.svc",
            "varve-0.varve-nodes.shop.svc.cluster.local",
            "localhost",
            "db.example.com")) {
      assertThat(
              Programs.run(
                  List.of(
                      "openssl",
                      "verify",
                      "-x509_strict",
                      "-purpose",
                      "sslserver",
                      "-verify_hostname",
                      name,
                      "-CAfile",
                      authority.toString(),
                      certificate.toString())))
          .contains("OK");
    }
  }

  @Test
  void certManagerModeRendersCertificateForEachTlsSecret() throws Exception {
    Manifest made = chart("varve", "tls.mode=certManager,tls.issuerRef.name=mine,tls.trust=bundle");

    assertThat(made.ofKind("Certificate"))
        .extracting(certificate -> certificate.at("/spec/secretName").asString())
        .containsExactlyInAnyOrder("varve-tls", "varve-gateway-tls", "varve-client-tls");
    assertThat(made.named("Certificate", "varve-tls").at("/spec/dnsNames/0").asString())
        .isEqualTo("varve-node.shop");
    assertThat(made.only("StatefulSet").findValue("sources"))
        .hasToString("[{\"configMap\":{\"name\":\"bundle\"}}]");
  }

  @Test
  void alertsAreScopedToRelease() throws Exception {
    JsonNode rules = chart("orders", EVERYTHING).only("PrometheusRule");
    Path file =
        Files.writeString(
            directory.resolve("rules.yaml"), YAML.writeValueAsString(rules.get("spec")));

    assertThat(Programs.run(List.of("promtool", "check", "rules", file.toString())))
        .contains("SUCCESS");
    assertThat(rules.at("/metadata/labels/release").asString()).isEqualTo("stack");
    String own = Pattern.quote("{namespace=\"shop\",job=~\"orders|orders-gateway\"");
    assertThat(rules.at("/spec/groups/0/rules"))
        .isNotEmpty()
        .allSatisfy(rule -> {
          assertThat(rule.at("/labels/team").asString()).isEqualTo("data");
          assertThat(rule.get("expr").asString())
              .containsPattern(own)
              .doesNotContainPattern("\\b(varve_\\w++|up)(?!" + own + ")");
        });
  }

  @ParameterizedTest
  @CsvSource({
    "varve, image=, image is required",
    "varve, nodes.replicas=4, replicas",
    "varve, nodes.replica=5, replica",
    "varve, nodes.config.members=x, members",
    "varve, backup.target=/mnt/x, target",
    "varve, restore.from=/backups/x, backup.volume must say",
    "varve, tls.mode=certManager, needs tls.issuerRef.name",
    "varve, 'tls.mode=given,ingress.host=a.example,ingress.className=openshift-default', must trust the gateways",
    "varve, fullnameOverride=My.db, fullnameOverride",
    "varve, podLabels.team=7, team",
    "varve, nodes.podLabels.app\\.kubernetes\\.io/name=x, app.kubernetes.io/name",
    "1st.db, nodes.replicas=3, beginning with a letter"
  })
  void invalidValuesAreRejectedWithReason(String release, String value, String words)
      throws Exception {
    ProgramRun run =
        ProgramRun.of(Checkout.ROOT, Eventually.TIMEOUT, template(release, value).split(" "));

    assertThat(run.exit()).isOne();
    assertThat(run.output()).contains(words);
  }
}
