package io.varve.deployment;

import static io.varve.testing.Checkout.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.openshift.api.model.monitoring.v1.PrometheusRule;
import io.fabric8.openshift.api.model.monitoring.v1.ServiceMonitor;
import io.kubernetes.client.openapi.JSON;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.dataformat.yaml.YAMLFactory;
import tools.jackson.dataformat.yaml.YAMLSchema;

/**
 * The parsed output of {@code kubectl kustomize} or {@code helm template}.
 *
 * @param objects the objects, in the order they are printed
 */
public record Manifest(List<JsonNode> objects) {
  /** With the core schema, {@code 0440} is an octal number, as in Kubernetes. */
  static final ObjectMapper YAML =
      new ObjectMapper(YAMLFactory.builder().yamlSchema(YAMLSchema.CORE).build());

  public Manifest {
    objects = List.copyOf(objects);
  }

  /** Returns a manifest without objects. */
  public static Manifest empty() {
    return new Manifest(List.of());
  }

  /**
   * Runs a command at the root of the repository, and parses its output.
   *
   * @param command the command, with its arguments separated by spaces
   */
  public static Manifest rendered(String command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command.split(" "))
            .directory(ROOT.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    process.getOutputStream().close();
    byte[] rendered = process.getInputStream().readAllBytes();
    assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
    assertThat(process.exitValue()).isZero();
    return parse(new String(rendered, StandardCharsets.UTF_8));
  }

  /** Parses a stream of YAML documents. */
  static Manifest parse(String yaml) {
    return new Manifest(
        YAML.readerFor(JsonNode.class).<JsonNode>readValues(yaml).readAll().stream()
            .filter(JsonNode::isObject)
            .toList());
  }

  /** Validates an object against the Kubernetes model classes, which reject unknown fields. */
  static void requireKnown(JsonNode object) throws Exception {
    String kind = object.path("kind").asString();
    Class<?> operators =
        Map.of("ServiceMonitor", ServiceMonitor.class, "PrometheusRule", PrometheusRule.class)
            .get(kind);
    if (operators != null) {
      // These models are annotated for Jackson 2.
      var mapper = new com.fasterxml.jackson.databind.ObjectMapper();
      assertThat(mapper.readValue(object.toString(), operators).toString())
          .doesNotContainPattern("additionalProperties=\\{[^}]");
    } else {
      Class<?> model = Class.forName("io.kubernetes.client.openapi.models.V1" + kind);
      assertThat(JSON.getGson().fromJson(object.toString(), model)).isNotNull();
    }
  }

  /** The only object of a kind. */
  public JsonNode only(String kind) {
    List<JsonNode> found = ofKind(kind);
    assertThat(found).as(kind).hasSize(1);
    return found.get(0);
  }

  /** The object of a kind and a name. */
  public JsonNode named(String kind, String name) {
    return ofKind(kind).stream()
        .filter(object -> object.at("/metadata/name").asString().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("there is no " + kind + " " + name));
  }

  /** The objects with one of these names, ignoring Kustomize's hash. */
  Manifest select(String names) {
    String pattern = "(" + names + ")(-[2456789bcdfghkmt]{10})?";
    return new Manifest(
        objects.stream()
            .filter(object -> object.at("/metadata/name").asString().matches(pattern))
            .toList());
  }

  List<JsonNode> ofKind(String kind) {
    return objects.stream().filter(object -> object.path("kind").asString().equals(kind)).toList();
  }
}
