package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.kubernetes.client.custom.Quantity;
import io.varve.testing.Programs;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs a pod's spec under Docker as the kubelet would. A container that would be restarted fails
 * the test.
 */
final class Pod {
  final String name;
  final String container;

  private final KubernetesStandIn cluster;
  private final String sandbox;
  private final Map<String, BiFunction<String, Boolean, String>> volumes = new HashMap<>();
  private final List<List<String>> initCommands;
  private final List<String> command;
  private final List<String> preStop;
  private final int graceSeconds;
  private final Probe startup;
  private final Probe liveness;
  private final Probe readiness;
  private final String address;

  private boolean started;
  private Instant readySince = Instant.MAX;

  /**
   * Reads the spec, and starts nothing.
   *
   * @param claims the directory of each volume that outlives the pod
   */
  Pod(
      KubernetesStandIn cluster,
      String name,
      String address,
      Fields spec,
      Map<String, Path> claims) {
    this.cluster = cluster;
    this.name = name;
    this.address = address;
    container = cluster.network() + "-" + name;
    sandbox = container + "-sandbox";
    spec.require("automountServiceAccountToken", "false");
    spec.require("enableServiceLinks", "false");
    graceSeconds = spec.take("terminationGracePeriodSeconds").asInt(30);

    Fields security = spec.at("securityContext");
    security.require("seccompProfile/type", "RuntimeDefault");
    security.require("runAsNonRoot", "true");
    String user = security.text("runAsUser") + ":" + security.text("runAsGroup");
    assertThat(user).doesNotStartWith("0:");
    String group = security.text("fsGroup");
    List<String> common =
        List.of(
            "--user=" + user,
            "--group-add=" + group,
            "--network=container:" + sandbox,
            "--no-healthcheck");
    String deep = security.text("fsGroupChangePolicy").equals("OnRootMismatch") ? "" : "-R ";
    claims.forEach(
        (volume, directory) -> {
          Programs.run(
              List.of(
                  "sh",
                  "-ec",
                  "mkdir -p \"$0\"; chgrp %s%s \"$0\"; chmod %1$sg+rws \"$0\""
                      .formatted(deep, group),
                  directory.toString()));
          bind(volume, directory);
        });
    spec.each("volumes").forEach(this::volume);

    initCommands =
        spec.each("initContainers").stream()
            .map(init -> run(init, common, "--rm", "--name=" + container + "-" + init.text("name")))
            .toList();
    Fields main = spec.at("containers/0");
    command =
        run(
            main,
            common,
            "--detach",
            "--name=" + container,
            "--label=container=" + main.text("name"));
    preStop = main.texts("lifecycle/preStop/exec/command");
    Map<String, Integer> ports =
        main.each("ports").stream()
            .collect(
                Collectors.toMap(
                    port -> port.text("name"), port -> port.take("containerPort").asInt()));
    startup = new Probe(main.at("startupProbe"), address, ports);
    liveness = new Probe(main.at("livenessProbe"), address, ports);
    readiness = new Probe(main.at("readinessProbe"), address, ports);
  }

  private void volume(Fields volume) {
    String called = volume.text("name");
    if (volume.at("emptyDir").isThere()) {
      long bytes = quantity(volume, "emptyDir/sizeLimit").longValue();
      volumes.put(
          called,
          (path, readOnly) -> "--tmpfs=" + path + ":size=" + bytes + (readOnly ? ",ro" : ""));
    } else if (volume.at("secret").isThere()) {
      bind(called, cluster.files("Secret", volume.text("secret/secretName")));
    } else {
      bind(called, cluster.files("ConfigMap", volume.text("configMap/name")));
    }
  }

  private void bind(String volume, Path directory) {
    volumes.put(
        volume, (path, readOnly) -> "--volume=" + directory + ":" + path + (readOnly ? ":ro" : ""));
  }

  private static BigDecimal quantity(Fields fields, String path) {
    return Quantity.fromString(fields.text(path)).getNumber();
  }

  private List<String> run(Fields spec, List<String> common, String... own) {
    List<String> run = new ArrayList<>(List.of("docker", "run"));
    run.addAll(common);
    run.addAll(List.of(own));
    run.add("--read-only=" + spec.take("securityContext/readOnlyRootFilesystem").asBoolean());
    run.add(
        "--security-opt=no-new-privileges="
            + !spec.take("securityContext/allowPrivilegeEscalation").asBoolean(true));
    spec.texts("securityContext/capabilities/drop").forEach(one -> run.add("--cap-drop=" + one));
    run.add("--memory=" + quantity(spec, "resources/limits/memory").longValue());
    run.add("--memory-reservation=" + quantity(spec, "resources/requests/memory").longValue());
    run.add(
        "--cpu-shares="
            + Math.round(quantity(spec, "resources/requests/cpu").doubleValue() * 1024));
    environment(spec).forEach((variable, value) -> run.add("--env=" + variable + "=" + value));
    for (Fields mount : spec.each("volumeMounts")) {
      run.add(
          volumes
              .get(mount.text("name"))
              .apply(mount.text("mountPath"), mount.take("readOnly").asBoolean()));
    }
    List<String> entrypoint = spec.texts("command");
    entrypoint.stream().limit(1).forEach(program -> run.add("--entrypoint=" + program));
    run.add(cluster.image(spec.text("image")));
    entrypoint.stream().skip(1).forEach(run::add);
    run.addAll(spec.texts("args"));
    return run;
  }

  private Map<String, String> environment(Fields spec) {
    Map<String, String> all = new HashMap<>();
    for (Fields variable : spec.each("env")) {
      String called = variable.text("name");
      Fields secret = variable.at("valueFrom/secretKeyRef");
      if (secret.isThere()) {
        Optional<String> value =
            cluster
                .data("Secret", secret.text("name"))
                .map(data -> data.get(secret.json().path("key").asText()));
        assertThat(secret.take("optional").asBoolean() || value.isPresent())
            .as("a secret has " + secret.text("key"))
            .isTrue();
        value.ifPresent(text -> all.put(called, text));
      } else if (variable.at("valueFrom").isThere()) {
        variable.require("valueFrom/fieldRef/fieldPath", "metadata.name");
        all.put(called, name);
      } else {
        // Only variables that stand before this one are filled in.
        all.put(
            called,
            Pattern.compile("\\$\\((\\w+)\\)")
                .matcher(variable.text("value"))
                .replaceAll(
                    earlier ->
                        Matcher.quoteReplacement(
                            all.getOrDefault(earlier.group(1), earlier.group()))));
      }
    }
    return all;
  }

  /** Starts it under these names of the cluster's DNS. */
  void start(List<String> names) {
    List<String> pause =
        new ArrayList<>(
            List.of(
                "docker",
                "run",
                "--detach",
                "--no-healthcheck",
                "--dns=127.0.0.1",
                "--name=" + sandbox,
                "--hostname=" + name,
                "--network=" + cluster.network(),
                "--ip=" + address));
    names.forEach(alias -> pause.add("--network-alias=" + alias));
    pause.addAll(List.of("--entrypoint=sleep", cluster.image("varve"), "infinity"));
    Programs.run(pause);
    initCommands.forEach(Programs::run);
    Programs.run(command);
  }

  /** Makes the probes that are due. */
  void probe() {
    started = started || startup.holds();
    boolean ready = started && liveness.holds() && readiness.holds();
    assertThat(startup.hasFailed() || liveness.hasFailed())
        .as(name + " would be restarted")
        .isFalse();
    if (!ready) {
      readySince = Instant.MAX;
    } else if (readySince.equals(Instant.MAX)) {
      readySince = Instant.now();
    }
  }

  boolean isReadyFor(int seconds) {
    return !Instant.now().minusSeconds(seconds).isBefore(readySince);
  }

  /** Its hook, then SIGTERM; it must end well within its grace period. */
  void stop() {
    Instant end = Instant.now().plusSeconds(graceSeconds);
    if (!preStop.isEmpty()) {
      execute(preStop);
    }
    Engine.docker(
        "stop", "-t", Long.toString(Duration.between(Instant.now(), end).toSeconds()), container);
    assertThat(Engine.docker("wait", container)).as("exit code of " + name).isEqualTo("0");
    remove();
  }

  String execute(List<String> words) {
    return Programs.run(
            Stream.concat(Stream.of("docker", "exec", container), words.stream()).toList())
        .strip();
  }

  /** Ends it in whatever state it is, and keeps its log. */
  void remove() {
    Programs.run(
        List.of(
            "sh",
            "-c",
            "docker logs $0 >>target/$0.log 2>&1; docker rm --force --volumes $0 $1 || true",
            container,
            sandbox));
  }
}
