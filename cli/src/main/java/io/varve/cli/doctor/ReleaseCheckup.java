package io.varve.cli.doctor;

import io.varve.client.ClusterDescription;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Detects an unfinished upgrade: mixed versions, or a format level that awaits activation. */
final class ReleaseCheckup {
  private static final String RUNBOOK = "docs/runbook.md#an-upgrade-stopped-half-way";

  private ReleaseCheckup() {}

  static Finding of(Collection<SurveyedNode> nodes, ClusterDescription cluster) {
    Map<String, Set<String>> byRelease = new TreeMap<>();
    for (SurveyedNode node : nodes) {
      byRelease.computeIfAbsent(release(node), release -> new TreeSet<>()).add(node.id());
    }
    String seen =
        byRelease.entrySet().stream()
            .map(release -> release.getKey() + " on " + String.join(", ", release.getValue()))
            .collect(Collectors.joining("; "));
    if (byRelease.size() > 1) {
      return Finding.warning("release", "", seen, "finish the upgrade; " + RUNBOOK);
    }
    if (cluster.clusterId().isPresent() && cluster.formatLevel() < cluster.newestFormatLevel()) {
      return Finding.warning(
          "release",
          "",
          seen + "; the active format level is still " + cluster.formatLevel(),
          "when you no longer need to roll back, run 'varve cluster activate'; " + RUNBOOK);
    }
    return Finding.ok("release", "", seen);
  }

  /** Includes the format level, in which two builds of one version can differ. */
  private static String release(SurveyedNode node) {
    return (node.report().version().isEmpty() ? "an unpacked build" : node.report().version())
        + node.member(node.id())
            .map(self -> " (format level " + self.formatLevel() + ")")
            .orElse("");
  }
}
