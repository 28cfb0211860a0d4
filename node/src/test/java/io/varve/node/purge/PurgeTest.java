package io.varve.node.purge;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.varve.node.Requests;
import io.varve.node.config.DataLayout;
import io.varve.proto.v1.GetErasureStatusRequest;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.TrimRequest;
import io.varve.statemachine.snapshot.FileTrees;
import io.varve.testing.Eventually;
import io.varve.testing.nodes.TestCluster;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the scheduling of purges, and the conditions that delay them. */
@Tag("integration")
class PurgeTest extends WithClusterApi {
  private static final String MARKER = "Zq8xW3vK7pLm2RtY9bNc4HdF";
  private static final String NOT_DUE = "it starts within a day, or on request";

  private final Instant erasedAt = Instant.now();
  private volatile Duration elapsed = Duration.ZERO;
  private long reserveBytes;

  private void startAndErase(int nodes) {
    cluster =
        TestCluster.whole(
            directory,
            nodes,
            config -> {
              config.raftBuilder().diskReserveBytes(reserveBytes);
              config.pipelineBuilder().clock(() -> erasedAt.plus(elapsed));
            });
    cluster.withFastClock().start().awaitReady();
    eraseMarkedEvent();
  }

  private void eraseMarkedEvent() {
    NewEvent event =
        Requests.event("person", "Named").toBuilder()
            .setData(ByteString.copyFromUtf8(MARKER))
            .build();
    erase("", List.of(append("", event)));
  }

  /** The states of the members that have not finished, by id. */
  private Map<String, String> pending(boolean force) {
    return admin()
        .getErasureStatus(GetErasureStatusRequest.newBuilder().setForce(force).build())
        .getPendingList()
        .stream()
        .collect(Collectors.toMap(member -> member.getId(), member -> member.getState()));
  }

  private void awaitState(String id, String regex) {
    Eventually.value(
        () -> pending(false), states -> states.getOrDefault(id, "gone").matches(regex));
  }

  private void awaitGone() throws IOException {
    Eventually.value(() -> pending(false), Map::isEmpty);
    cluster.stop();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1).indexOf(MARKER))
            .as("%s", file)
            .isNegative();
      }
    }
  }

  private double pendingSeconds() throws IOException {
    return metric("varve_erasure_pending_seconds");
  }

  private double metric(String name) throws IOException {
    URI metrics = URI.create("http://" + cluster.adminAddress("node-1") + "/metrics");
    try (InputStream in = metrics.toURL().openStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> line.startsWith(name + " "))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.indexOf(' '))))
          .findFirst()
          .orElseThrow();
    }
  }

  @Test
  void purgeStartsTwelveHoursAfterOldestErasureAndMetricTracksAge() throws IOException {
    startAndErase(1);
    assertThat(pendingSeconds()).isEqualTo(1);

    elapsed = Duration.ofHours(12).minusSeconds(1);
    eraseMarkedEvent();
    // After a restart, the state shows that the node has checked at this time.
    restart();
    awaitState("node-1", NOT_DUE);
    assertThat(pendingSeconds()).isEqualTo(43_199);

    elapsed = Duration.ofHours(12).plusSeconds(1);
    awaitState("node-1", "gone");
    assertThat(pendingSeconds()).isZero();
    awaitGone();
  }

  @Test
  void purgeEmptiesTheHistoryCacheOnDisk() throws IOException {
    startAndErase(1);
    long position = append("", Requests.event("loaded", "Named"));
    load("loaded");
    Eventually.holds("a history on disk", () -> metric("varve_history_disk_bytes") > 0);
    assertThat(cluster.node("node-1").disk().cacheBytes()).isPositive();
    erase("", List.of(position));

    Eventually.value(() -> pending(true), Map::isEmpty);

    assertThat(metric("varve_history_disk_bytes")).isZero();
  }

  @Test
  void membersTakeTurnsUntilTheirDeadlineOrAnOperatorsRequest() throws IOException {
    startAndErase(3);
    Path obstacle =
        Files.createDirectory(cluster.config("node-1").dataDirectory().resolve("store/pinned"));

    elapsed = Duration.ofHours(13);
    awaitState("node-1", "a reader still has its former store open");
    awaitState("node-2", "it is waiting for its turn, after node-1");

    elapsed = Duration.ofHours(16);
    awaitState("node-2", "gone");
    awaitState("node-3", "it is waiting for its turn, after node-1");

    pending(true);
    awaitState("node-3", "gone");
    Files.delete(obstacle);
    awaitState("node-1", "gone");

    eraseMarkedEvent();
    elapsed = Duration.ofHours(29);
    awaitGone();
  }

  @Test
  void partialSnapshotKeepsTheErasurePendingUntilItIsObsoleteAndDeleted() throws IOException {
    startAndErase(1);
    long index = cluster.node("node-1").reader().appliedIndex() + 100;
    Path group = FileTrees.children(cluster.config("node-1").raftDirectory()).get(0);
    cluster.node("node-1").raft().orElseThrow().snapshots().beginTransfer("request");
    Path partial =
        Files.createDirectories(group.resolve("tmp/snapshot-request/snapshot-1-" + index));
    Files.writeString(partial.resolve("000001.sst"), MARKER);

    pending(true);
    Eventually.holds("its own files to be purged", () -> pendingSeconds() == 0);
    assertThat(pending(false)).containsEntry("node-1", "it is receiving a snapshot");

    while (cluster.node("node-1").reader().appliedIndex() < index) {
      cluster.append("other", 1);
    }
    awaitGone();
  }

  @Test
  void purgeWaitsForDiskSpaceAndReportsAmountNeeded() throws IOException {
    startAndErase(1);
    reserveBytes = 3 * directory.toFile().getUsableSpace();
    restart();

    pending(true);
    awaitState("node-1", "it is waiting for disk space: it needs \\d+ MiB free, and has \\d+ MiB");

    reserveBytes = 0;
    restart();
    awaitGone();
  }

  @Test
  void expiredEventsAreCompactedThoughTheNodeRestartsInBetween() {
    startAndErase(1);
    Random random = new Random(1);
    byte[] data = new byte[512 << 10];
    for (int i = 0; i < 60; i++) {
      random.nextBytes(data);
      append(
          "",
          Requests.event("bulk", "Filled").toBuilder().setData(ByteString.copyFrom(data)).build());
    }
    restart();

    // Each trim is a third of the events, and only a half is worth a compaction.
    admin().trim(TrimRequest.newBuilder().setSource("bulk").setUpToVersion(20).build());
    NumberFile pending =
        new NumberFile(DataLayout.expiredBytesFile(cluster.node("node-1").store().liveDirectory()));
    Eventually.value(pending::read, bytes -> bytes > 0);
    restart();
    admin().trim(TrimRequest.newBuilder().setSource("bulk").setUpToVersion(40).build());

    Eventually.value(pending::read, bytes -> bytes == 0);
    assertThat(cluster.node("node-1").store().core().eventBytes()).isLessThan(11 << 20);
  }

  private void restart() {
    cluster.stop();
    cluster.start().awaitReady();
  }
}
