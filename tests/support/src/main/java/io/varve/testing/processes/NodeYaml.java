package io.varve.testing.processes;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Generates the fault tests' configuration files for {@code varve node --config}. */
public final class NodeYaml {
  /** Makes a run of a few seconds take many snapshots and purge the Raft log. */
  public static final String SMALL_SNAPSHOTS = "snapshotLogBytes: 1MiB\nlogSegmentBytes: 1MiB";

  /** Short enough for a test to pause until Ratis's retry cache expires. */
  public static final String RETRY_CACHE_OF_TWO_SECONDS = "retryCacheExpiry: 2s";

  /** The maximum expiry, which outlasts a whole test. */
  public static final String RETRY_CACHE_OF_TEN_MINUTES = "retryCacheExpiry: 10m";

  /** Keeps a stalled machine from causing elections, for tests that do not retry. */
  public static final String SLOW_ELECTIONS = "electionTimeoutMin: 4s\nelectionTimeoutMax: 6s";

  /**
   * One member's addresses.
   *
   * @param peerPort the port that peers connect to, possibly a proxy's
   * @param peerListenPort the port on which the node listens for peers
   */
  record Member(
      String id, String host, int peerPort, int peerListenPort, int clientPort, int adminPort) {}

  private final String tuning;
  private final List<Member> members = new ArrayList<>();

  /**
   * Creates a generator with no members.
   *
   * @param tuning lines of the section {@code tuning}
   */
  NodeYaml(String tuning) {
    this.tuning = tuning;
  }

  void add(Member member) {
    members.add(member);
  }

  List<Member> members() {
    return List.copyOf(members);
  }

  /** Returns a founding member's configuration. */
  String text(String nodeId, Path dataDirectory, boolean listenOnAllAddresses) {
    StringBuilder text = new StringBuilder();
    text.append("nodeId: ").append(nodeId).append('\n');
    text.append("dataDirectory: ").append(dataDirectory).append('\n');
    members.stream()
        .filter(member -> member.id().equals(nodeId))
        .forEach(self -> {
          String host = listenOnAllAddresses ? "0.0.0.0" : self.host();
          text.append("adminListen: %s:%d%n".formatted(host, self.adminPort()));
          if (listenOnAllAddresses) {
            text.append("listen: %s:%d%n".formatted(host, self.clientPort()));
          }
          if (!host.equals("127.0.0.1")) {
            text.append("insecure: true\n");
          }
          if (listenOnAllAddresses || self.peerListenPort() != self.peerPort()) {
            text.append("peerListen: %s:%d%n".formatted(host, self.peerListenPort()));
          }
        });
    text.append("members:\n");
    for (Member member : members) {
      text.append("  - id: ").append(member.id()).append('\n');
      text.append("    peerAddress: %s:%d%n".formatted(member.host(), member.peerPort()));
      text.append("    clientAddress: %s:%d%n".formatted(member.host(), member.clientPort()));
    }
    return withTuning(text);
  }

  /** Returns the configuration of a node that joins through the client addresses {@code others}. */
  String joining(Member self, String others, Path dataDirectory) {
    StringBuilder text = new StringBuilder();
    text.append(
        "nodeId: %s%ndataDirectory: %s%njoin: %s%n".formatted(self.id(), dataDirectory, others));
    text.append("adminListen: %s:%d%n".formatted(self.host(), self.adminPort()));
    text.append("peerAddress: %s:%d%n".formatted(self.host(), self.peerPort()));
    text.append("clientAddress: %s:%d%n".formatted(self.host(), self.clientPort()));
    return withTuning(text);
  }

  private String withTuning(StringBuilder text) {
    if (!tuning.isEmpty()) {
      text.append("tuning:\n");
    }
    tuning.lines().forEach(line -> text.append("  ").append(line).append('\n'));
    return text.toString();
  }
}
