package io.varve.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntToLongFunction;
import java.util.function.IntUnaryOperator;

/** Places pods on four machines in three zones, by their anti-affinity and spread. */
final class Scheduler {
  private static final int ZONES = 3;

  private record Placed(int machine, JsonNode labels) {}

  private final Set<Integer> machines = new TreeSet<>(List.of(1, 2, 3, 4));
  private final Map<String, Placed> pods = new TreeMap<>();

  void place(String pod, JsonNode labels, Fields spec) {
    pods.remove(pod);
    Map<Integer, Long> costs = new TreeMap<>();
    machines.forEach(machine -> costs.put(machine, 0L));
    Fields apart = spec.at("affinity/podAntiAffinity");
    for (Fields term : apart.each("requiredDuringSchedulingIgnoredDuringExecution")) {
      IntToLongFunction neighbours = neighbours(term);
      costs.keySet().removeIf(machine -> neighbours.applyAsLong(machine) > 0);
    }
    for (Fields wish : apart.each("preferredDuringSchedulingIgnoredDuringExecution")) {
      avoid(costs, neighbours(wish.at("podAffinityTerm")), wish.take("weight").asInt());
    }
    for (Fields spread : spec.each("topologySpreadConstraints")) {
      spread.require("whenUnsatisfiable", "ScheduleAnyway");
      spread.require("maxSkew", "1");
      avoid(costs, neighbours(spread), 100);
    }
    assertThat(costs).as("machines for " + pod).isNotEmpty();
    pods.put(
        pod,
        new Placed(
            Collections.min(costs.entrySet(), Map.Entry.comparingByValue()).getKey(), labels));
  }

  private static void avoid(Map<Integer, Long> costs, IntToLongFunction neighbours, int weight) {
    costs.replaceAll((machine, cost) -> cost + weight * neighbours.applyAsLong(machine));
  }

  /** How many of the pods that a term selects are in a machine's domain. */
  private IntToLongFunction neighbours(Fields term) {
    IntUnaryOperator domain =
        switch (term.text("topologyKey")) {
          case "kubernetes.io/hostname" -> machine -> machine;
          case "topology.kubernetes.io/zone" -> machine -> machine % ZONES;
          default -> throw new AssertionError("the stand-in's machines have no such topologyKey");
        };
    JsonNode selected = term.take("labelSelector/matchLabels");
    return machine ->
        pods.values().stream()
            .filter(
                pod ->
                    pod.labels().equals(selected)
                        && domain.applyAsInt(pod.machine()) == domain.applyAsInt(machine))
            .count();
  }

  /** Places nothing there any more; returns the pods that are there. */
  List<String> cordon(int machine) {
    machines.remove(machine);
    return pods.keySet().stream().filter(pod -> pods.get(pod).machine() == machine).toList();
  }
}
