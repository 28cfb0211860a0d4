package io.varve.client;

import io.varve.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.dataformat.yaml.YAMLMapper;

/**
 * One scenario of {@code client/scenarios}, whose README describes the format.
 *
 * @param renames whether an append may get another id between its attempts
 * @param timeoutMs how long the client's calls may take; 0 = a minute
 */
record Scenario(String name, boolean renames, long timeoutMs, List<JsonNode> steps) {

  private static final YAMLMapper YAML =
      YAMLMapper.builder()
          .enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
          .build();

  /** A client under test. */
  interface Driver {
    /** Makes a call, and returns its results. */
    List<String> perform(JsonNode call) throws Exception;
  }

  static List<Scenario> all() throws IOException {
    List<Scenario> all = new ArrayList<>();
    try (Stream<Path> files = Files.list(Checkout.file("client/scenarios"))) {
      for (Path file : files.filter(one -> one.toString().endsWith(".yaml")).sorted().toList()) {
        all.addAll(List.of(YAML.readValue(file.toFile(), Scenario[].class)));
      }
    }
    return all;
  }

  /** The elements of an array as texts; none if it is missing. */
  static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(element -> texts.add(element.asString()));
    return texts;
  }

  @Override
  public String toString() {
    return name;
  }
}
