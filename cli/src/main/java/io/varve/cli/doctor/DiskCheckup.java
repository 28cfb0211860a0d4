package io.varve.cli.doctor;

import io.varve.cli.text.UnitText;
import io.varve.node.NodeConfig;
import io.varve.node.disk.DataDirectory;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Checks a data directory's identity, sync latency and free space. */
public final class DiskCheckup {

  private static final int SYNCS = 25;

  /** Appends are then noticeably slow; as docs/metrics.md has it. */
  private static final Duration SLOW = Duration.ofMillis(10);

  /** A few consecutive syncs this slow are treated as a hung disk. */
  private static final Duration TOO_SLOW = Duration.ofMillis(500);

  private static final String WRONG_DISK = "docs/runbook.md#a-node-was-given-the-wrong-disk";

  private final NodeConfig config;
  private final DataDirectory directory;
  private final List<Finding> findings = new ArrayList<>();

  private DiskCheckup(NodeConfig config) {
    this.config = config;
    this.directory = new DataDirectory(config.dataDirectory());
  }

  /**
   * Runs the checks, which write small temporary files to the directory.
   *
   * @param cluster the other members' cluster id; empty = unknown
   * @param runs whether the node is running, and so reports its own disk space
   */
  public static List<Finding> of(NodeConfig config, Optional<UUID> cluster, boolean runs) {
    DiskCheckup checkup = new DiskCheckup(config);
    Path path = config.dataDirectory();
    if (!Files.isDirectory(path)) {
      return List.of(
          Finding.warning(
              "data-directory",
              config.nodeId(),
              path + " does not exist; the node will create it and start with no data",
              "nothing, if this node is new; else mount its disk"));
    }
    checkup.owner(cluster);
    checkup.latency();
    if (!runs) {
      checkup.space();
    }
    return checkup.findings;
  }

  private void owner(Optional<UUID> cluster) {
    String path = directory.path().toString();
    Optional<DataDirectory.Owner> owner;
    boolean history;
    try {
      owner = directory.owner();
      history = directory.hasHistory();
    } catch (RuntimeException e) {
      problem(path + " cannot be read: " + e.getMessage(), asItsUser());
      return;
    }
    if (owner.isEmpty()) {
      if (history) {
        problem(path + " holds data, but the file 'identity' is missing", WRONG_DISK);
      } else {
        ok(
            path
                + " is empty: the node will bootstrap a cluster with the others, or copy their"
                + " data");
      }
    } else if (!owner.get().nodeId().equals(config.nodeId())) {
      problem(
          path
              + " holds the data of "
              + owner.get().nodeId()
              + ", but the configuration names "
              + config.nodeId(),
          "mount this node's own disk; if the service gets its id elsewhere, such as from"
              + " VARVE_NODE_ID,"
              + " repeat this with --set nodeId="
              + owner.get().nodeId()
              + "; "
              + WRONG_DISK);
    } else if (cluster.filter(other -> !other.equals(owner.get().clusterId())).isPresent()) {
      problem(
          path
              + " holds data of cluster "
              + owner.get().clusterId()
              + ", but the other members belong to "
              + cluster.get(),
          "correct the mount or the members' addresses; " + WRONG_DISK);
    } else {
      ok(path + " holds this node's data");
    }
  }

  private void latency() {
    List<Duration> syncs;
    try {
      syncs = directory.syncs(SYNCS).stream().sorted().toList();
    } catch (AccessDeniedException e) {
      findings.add(
          Finding.warning(
              "disk-latency",
              config.nodeId(),
              "not measured: no permission to write in " + directory.path(),
              asItsUser()));
      return;
    } catch (IOException e) {
      findings.add(
          Finding.problem(
              "disk-latency",
              config.nodeId(),
              "cannot write a test file: " + e.getMessage(),
              "free disk space, mount the disk read-write, or replace it;"
                  + " docs/runbook.md#a-disk-is-lost-or-damaged"));
      return;
    }
    Duration median = syncs.get(SYNCS / 2);
    String seen =
        "writing and syncing 4 KiB takes "
            + UnitText.millis(median)
            + ", at worst "
            + UnitText.millis(syncs.get(SYNCS - 1))
            + " in "
            + SYNCS
            + " tries; every append takes at least that long";
    String todo = "use a faster, dedicated disk; docs/runbook.md#appends-are-slow";
    findings.add(
        median.compareTo(TOO_SLOW) > 0
            ? Finding.problem("disk-latency", config.nodeId(), seen, todo)
            : median.compareTo(SLOW) > 0
                ? Finding.warning("disk-latency", config.nodeId(), seen, todo)
                : Finding.ok("disk-latency", config.nodeId(), seen));
  }

  private void space() {
    Path path = directory.path();
    try {
      findings.add(
          new DiskSpace(
                  path.toFile().getUsableSpace(),
                  directory.reserveBytes(config.raft().diskReserveBytes()),
                  path.toFile().getTotalSpace(),
                  directory.bytes())
              .finding(config.nodeId(), Optional.empty(), Instant.now()));
    } catch (IOException | RuntimeException e) {
      findings.add(
          Finding.warning(
              "disk-space",
              config.nodeId(),
              "not measured: " + path + " cannot be read: " + e.getMessage(),
              asItsUser()));
    }
  }

  private void ok(String seen) {
    findings.add(Finding.ok("data-directory", config.nodeId(), seen));
  }

  private void problem(String seen, String todo) {
    findings.add(Finding.problem("data-directory", config.nodeId(), seen, todo));
  }

  private static String asItsUser() {
    return "run this as the node's user, for example: sudo -u varve varve doctor …";
  }
}
