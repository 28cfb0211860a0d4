package io.varve.client.internal.api;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A node's health report.
 *
 * @param nodeId the responding node
 * @param version its release; empty if it runs from an unpacked build
 * @param clock its clock reading at the time of the response
 * @param started its process start time, by its clock
 * @param processId its operating system process id
 * @param adminAddress HOST:PORT of its admin port; empty = none
 * @param storeBytes the size of its store files
 * @param diskFreeBytes the free space on the file system of its data directory
 * @param diskReservedBytes the reserve that appends may not use
 * @param diskSizeBytes the size of that file system
 * @param notReady a human-readable reason why the node is not ready; empty if it is ready
 * @param remarks warnings for operators, one sentence each; a ready node may have them too
 */
public record NodeReport(
    String nodeId,
    String version,
    Optional<Instant> clock,
    Optional<Instant> started,
    long processId,
    String adminAddress,
    long storeBytes,
    long diskFreeBytes,
    long diskReservedBytes,
    long diskSizeBytes,
    String notReady,
    List<String> remarks) {

  public NodeReport {
    Objects.requireNonNull(nodeId, "nodeId");
    Objects.requireNonNull(version, "version");
    Objects.requireNonNull(clock, "clock");
    Objects.requireNonNull(started, "started");
    Objects.requireNonNull(adminAddress, "adminAddress");
    Objects.requireNonNull(notReady, "notReady");
    remarks = List.copyOf(remarks);
  }
}
