package io.varve.node;

import io.varve.config.HostAndPort;
import io.varve.node.cluster.ClusterNode;
import io.varve.node.timers.TimerJob;
import io.varve.proto.v1.NodeReport;
import io.varve.statemachine.LogClosedException;
import io.varve.statemachine.StoreException;
import java.io.File;
import java.lang.management.ManagementFactory;
import java.lang.management.RuntimeMXBean;
import java.nio.file.Path;
import java.util.Optional;

/** Builds a node's status report for operators. */
final class NodeReports {

  private NodeReports() {}

  /** Queries the operating system and the store; cheap. */
  static NodeReport of(
      ClusterNode cluster,
      TimerJob timers,
      NodeMonitoring operations,
      Path dataDirectory,
      Optional<String> exposure) {
    RuntimeMXBean process = ManagementFactory.getRuntimeMXBean();
    File directory = dataDirectory.toFile();
    return NodeReport.newBuilder()
        .setVersion(version())
        .setClockMillis(System.currentTimeMillis())
        .setStartedMillis(process.getStartTime())
        .setProcessId(process.getPid())
        .setAdminAddress(operations.adminAddress().map(HostAndPort::text).orElse(""))
        .setStoreBytes(storeBytes(cluster))
        .setDiskFreeBytes(directory.getUsableSpace() + cluster.disk().cacheBytes())
        .setDiskReservedBytes(cluster.reservedBytes())
        .setDiskSizeBytes(directory.getTotalSpace())
        .setNotReady(operations.health().notReady().orElse(""))
        .addAllRemarks(operations.health().remarks())
        .addAllRemarks(cluster.absentMembers().values())
        .addAllRemarks(cluster.clockRemarks())
        .addAllRemarks(cluster.placementRemark().stream().toList())
        .addAllRemarks(timers.remarks())
        .addAllRemarks(exposure.stream().toList())
        .build();
  }

  /** Returns the jar's version, or "" outside a jar. */
  static String version() {
    return Optional.ofNullable(NodeReports.class.getPackage().getImplementationVersion())
        .orElse("");
  }

  private static long storeBytes(ClusterNode cluster) {
    try {
      return cluster.reader().statistics().sstBytes();
    } catch (LogClosedException | StoreException e) {
      return 0; // A snapshot is replacing the store.
    }
  }
}
