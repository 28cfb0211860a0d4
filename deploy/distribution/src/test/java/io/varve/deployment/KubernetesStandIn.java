package io.varve.deployment;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Eventually;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * As much of Kubernetes as docs/kubernetes.md needs, over Docker. A field of a stateful set or a
 * deployment that it does not implement fails the test. A service is a name for all its pods, ready
 * or not; network policies are not enforced. Needs root, as the kubelet does.
 */
final class KubernetesStandIn implements AutoCloseable {
  private final Workplace place;
  private final String subnet;
  private final Scheduler scheduler = new Scheduler();
  private final List<JsonNode> objects = new ArrayList<>();
  private final Map<String, Running> pods = new TreeMap<>();
  private final Set<String> deletedClaims = new HashSet<>();
  private int lastAddress = 100;

  private record Running(Pod pod, JsonNode owner, int minReadySeconds) {}

  KubernetesStandIn(Workplace place) {
    this.place = place;
    // Docker finds a free range, but lets only who names the range choose addresses.
    Engine.docker("network", "create", network());
    subnet =
        Engine.docker(
            "network", "inspect", "--format={{(index .IPAM.Config 0).Subnet}}", network());
    Engine.docker("network", "rm", network());
    Engine.docker("network", "create", "--subnet=" + subnet, network());
  }

  String network() {
    return place.name;
  }

  String image(String named) {
    assertThat(named).isIn("varve", "registry.example.com/varve:1");
    return place.image;
  }

  /** Does what one line says; returns what it prints. */
  String type(String line) {
    System.out.println(Instant.now() + ": " + line);
    List<String> words = List.of(line.split(" "));
    if (!line.startsWith("kubectl ")) {
      return place.run(line);
    } else if (line.startsWith("kubectl exec ")) {
      return pods.get(words.get(2)).pod().execute(words.subList(4, words.size()));
    } else if (line.startsWith("kubectl create secret ")) {
      apply(place.run(line + " --dry-run=client --output yaml"));
    } else if (line.startsWith("kubectl apply --kustomize ")) {
      apply(place.run("kubectl kustomize " + words.get(3)));
    } else if (line.startsWith("kubectl rollout status ")) {
      podsOf(words.get(3)).forEach(this::awaitAvailable);
    } else if (line.startsWith("kubectl rollout restart statefulset/")) {
      for (String pod : podsOf(words.get(3))) {
        replace(pod);
        awaitAvailable(pod);
      }
    } else if (line.startsWith("kubectl drain machine-")) {
      drain(Integer.parseInt(words.get(2).replace("machine-", "")));
    } else if (line.startsWith("kubectl delete pvc ")) {
      assertThat(place.directory.resolve(words.get(3))).isNotEmptyDirectory();
      deletedClaims.add(words.get(3));
    } else if (line.startsWith("kubectl delete pod ")) {
      replace(words.get(3));
    } else {
      throw new AssertionError("the stand-in does not implement: " + line);
    }
    return "";
  }

  private void apply(String yaml) {
    List<JsonNode> added = Manifest.parse(yaml).objects();
    objects.addAll(added);
    for (JsonNode object : added) {
      if (!object.at("/spec/template").isMissingNode()) {
        for (int number = 0; number < object.at("/spec/replicas").asInt(); number++) {
          create(object, nameOf(object) + "-" + number);
        }
      }
    }
  }

  private void create(JsonNode owner, String name) {
    Fields spec = Fields.copyOf(owner.get("spec"));
    spec.take("replicas");
    JsonNode labels = spec.take("template/metadata/labels");
    assertThat(spec.take("selector/matchLabels")).isEqualTo(labels);
    List<String> names = new ArrayList<>();
    ofKind("Service")
        .filter(service -> service.at("/spec/selector").equals(labels))
        .forEach(service -> names.add(nameOf(service)));
    if (owner.path("kind").asText().equals("StatefulSet")) {
      spec.require("podManagementPolicy", "Parallel");
      spec.require("updateStrategy/type", "RollingUpdate");
      JsonNode headless = new Manifest(objects).named("Service", spec.text("serviceName"));
      assertThat(names).contains(nameOf(headless));
      Fields.copyOf(headless).require("spec/clusterIP", "None");
      Fields.copyOf(headless).require("spec/publishNotReadyAddresses", "true");
      names.add(name + "." + nameOf(headless));
    }
    scheduler.place(name, labels, spec.at("template/spec"));
    lastAddress++;
    Pod pod =
        new Pod(
            this,
            name,
            subnet.replaceFirst("0/\\d+$", Integer.toString(lastAddress)),
            spec.at("template/spec"),
            claims(spec, name));
    pods.put(name, new Running(pod, owner, spec.take("minReadySeconds").asInt()));
    spec.assertAllRead();
    pod.start(names);
  }

  private Map<String, Path> claims(Fields spec, String pod) {
    Map<String, Path> claims = new HashMap<>();
    for (Fields claim : spec.each("volumeClaimTemplates")) {
      String volume = claim.take("metadata").path("name").asText();
      assertThat(claim.texts("spec/accessModes")).containsExactly("ReadWriteOnce");
      assertThat(claim.text("spec/resources/requests/storage"))
          .as("a directory has any size")
          .isNotEmpty();
      claims.put(volume, place.directory.resolve(volume + "-" + pod));
      if (deletedClaims.remove(volume + "-" + pod)) {
        FileTrees.delete(claims.get(volume));
      }
    }
    return claims;
  }

  private void replace(String name) {
    Running old = pods.get(name);
    System.out.println(Instant.now() + ": replacing " + name);
    old.pod().stop();
    create(old.owner(), name);
  }

  private void drain(int machine) {
    List<String> there = scheduler.cordon(machine);
    assertThat(there)
        .filteredOn(podsOf("statefulset/varve")::contains)
        .as("nodes on the machine")
        .hasSize(1);
    for (String name : there) {
      JsonNode owner = pods.get(name).owner();
      JsonNode budget =
          ofKind("PodDisruptionBudget")
              .filter(one -> one.at("/spec/selector").equals(owner.at("/spec/selector")))
              .findFirst()
              .orElseThrow();
      await(
          "the budget to let " + name + " go",
          () ->
              pods.values().stream()
                      .filter(other -> other.owner().equals(owner) && !other.pod().isReadyFor(0))
                      .count()
                  < budget.at("/spec/maxUnavailable").asInt());
      replace(name);
    }
  }

  /** Those of KIND/NAME, the last one first. */
  private List<String> podsOf(String workload) {
    List<String> names =
        pods.values().stream()
            .filter(
                one ->
                    workload.equalsIgnoreCase(
                        one.owner().path("kind").asText() + "/" + nameOf(one.owner())))
            .map(one -> one.pod().name)
            .sorted(Comparator.reverseOrder())
            .toList();
    assertThat(names).as(workload).isNotEmpty();
    return names;
  }

  private void awaitAvailable(String name) {
    await(
        name + " to be available",
        () -> pods.get(name).pod().isReadyFor(pods.get(name).minReadySeconds()));
  }

  private void await(String what, BooleanSupplier condition) {
    Eventually.holds(
        what,
        Duration.ofMinutes(4),
        () -> {
          pods.values().forEach(one -> one.pod().probe());
          return condition.getAsBoolean();
        });
  }

  /** The entries of a Secret or a ConfigMap. */
  Optional<Map<String, String>> data(String kind, String name) {
    UnaryOperator<String> plain =
        text -> kind.equals("Secret") ? new String(Base64.getDecoder().decode(text), UTF_8) : text;
    return ofKind(kind)
        .filter(object -> nameOf(object).equals(name))
        .findFirst()
        .map(
            object ->
                object
                    .path("data")
                    .propertyStream()
                    .collect(
                        Collectors.toMap(
                            Map.Entry::getKey, entry -> plain.apply(entry.getValue().asText()))));
  }

  /** The same as a directory. */
  Path files(String kind, String name) {
    Path directory = place.directory.resolve(kind + "-" + name);
    if (directory.toFile().mkdir()) {
      data(kind, name)
          .orElseThrow(() -> new AssertionError("there is no " + kind + " " + name))
          .forEach((file, text) -> FileTrees.write(directory.resolve(file), text));
    }
    return directory;
  }

  private Stream<JsonNode> ofKind(String kind) {
    return new Manifest(objects).ofKind(kind).stream();
  }

  private static String nameOf(JsonNode object) {
    return object.at("/metadata/name").asText();
  }

  @Override
  public void close() {
    pods.values().forEach(one -> one.pod().remove());
    Engine.docker("network", "rm", network());
  }
}
