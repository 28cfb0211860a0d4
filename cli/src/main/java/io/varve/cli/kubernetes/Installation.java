package io.varve.cli.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/** The Secrets and ConfigMaps of one cluster, whose names start with the cluster's. */
final class Installation {
  private static final String PART_OF = "app.kubernetes.io/part-of";
  private static final String MANAGED_BY = "app.kubernetes.io/managed-by";
  private static final String OWNER = "varve.io/secrets-of";

  /**
   * The chart of 0.9 rendered these objects. Now that it does not, Helm and Argo CD would delete
   * them without these annotations.
   */
  private static final Map<String, String> KEEP =
      Map.of(
          "helm.sh/resource-policy", "keep",
          "argocd.argoproj.io/sync-options", "Prune=false,Delete=false",
          "argocd.argoproj.io/compare-options", "IgnoreExtraneous");

  private final KubernetesApi api;
  private final String name;
  private final List<String> written = new ArrayList<>();

  Installation(KubernetesApi api, String name) {
    this.api = api;
    this.name = name;
  }

  /** The names of the objects whose data was created or changed. */
  List<String> written() {
    return List.copyOf(written);
  }

  Entry secret(String suffix) throws IOException, InterruptedException {
    return new Entry("secrets", suffix);
  }

  Entry configMap(String suffix) throws IOException, InterruptedException {
    return new Entry("configmaps", suffix);
  }

  /** One Secret or ConfigMap, which need not exist yet. */
  final class Entry {
    private final String collection;
    private final String fullName;
    private Optional<ObjectNode> stored;

    private Entry(String collection, String suffix) throws IOException, InterruptedException {
      this.collection = collection;
      fullName = name + "-" + suffix;
      stored = api.get(collection + "/" + fullName);
    }

    String name() {
      return fullName;
    }

    boolean exists() {
      return stored.isPresent();
    }

    /** Whether it exists, and neither this job nor the chart created it. */
    boolean isForeign() {
      boolean ofChart = hasLabel(PART_OF, "varve") && hasLabel(MANAGED_BY, "Helm");
      return exists() && !ofChart && !hasLabel(OWNER, name);
    }

    private boolean hasLabel(String key, String value) {
      return metadata("labels", key).equals(Optional.of(value));
    }

    Optional<String> annotation(String key) {
      return metadata("annotations", key);
    }

    private Optional<String> metadata(String part, String key) {
      return stored.flatMap(object -> object.path("metadata").path(part).path(key).asStringOpt());
    }

    /** Returns a decoded copy of the data, sorted by key. */
    Map<String, String> data() {
      Map<String, String> data = new TreeMap<>();
      stored.ifPresent(object ->
          object
              .path("data")
              .forEachEntry((key, value) -> data.put(key, decode(value.asString()))));
      return data;
    }

    void write(Map<String, String> data) throws IOException, InterruptedException {
      write(data, Map.of());
    }

    /** Replaces the data and adds the annotations. Sends nothing if that changes nothing. */
    void write(Map<String, String> data, Map<String, String> annotations)
        throws IOException, InterruptedException {
      ObjectNode object = stored.map(ObjectNode::deepCopy).orElseGet(() -> blank(data));
      ObjectNode metadata = object.withObjectProperty("metadata");
      metadata.withObjectProperty("labels").put(OWNER, name);
      KEEP.forEach(metadata.withObjectProperty("annotations")::put);
      annotations.forEach(metadata.withObjectProperty("annotations")::put);
      ObjectNode encoded = object.putObject("data");
      data.forEach((key, value) -> encoded.put(key, encode(value)));
      if (stored.equals(Optional.of(object))) {
        return;
      }
      if (!data.equals(data())) {
        written.add(fullName);
      }
      stored =
          Optional.of(
              exists()
                  ? api.replace(collection + "/" + fullName, object)
                  : api.create(collection, object));
    }

    private ObjectNode blank(Map<String, String> data) {
      ObjectNode object = JsonNodeFactory.instance.objectNode().put("apiVersion", "v1");
      object.put("kind", isSecret() ? "Secret" : "ConfigMap");
      object.putObject("metadata").put("name", fullName);
      if (data.containsKey("tls.key")) {
        object.put("type", "kubernetes.io/tls");
      }
      return object;
    }

    private boolean isSecret() {
      return collection.equals("secrets");
    }

    private String encode(String text) {
      return isSecret() ? Base64.getEncoder().encodeToString(text.getBytes(UTF_8)) : text;
    }

    private String decode(String value) {
      return isSecret() ? new String(Base64.getDecoder().decode(value), UTF_8) : value;
    }
  }
}
