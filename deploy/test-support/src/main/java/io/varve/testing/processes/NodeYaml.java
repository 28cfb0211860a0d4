package io.varve.testing.processes;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The configuration file of {@code varve node --config}, as the fault tests need it. */
public final class NodeYaml {
  /** So small that a run of seconds takes many snapshots, and purges the log behind them. */
  public static final String SMALL_SNAPSHOTS = "snapshotLogBytes: 1MiB\nlogSegmentBytes: 1MiB";

  /** So short that a test can pause longer than Ratis remembers. */
  public static final String RETRY_CACHE_OF_TWO_SECONDS = "retryCacheExpiry: 2s";

  /** As long as can be: all of a test is within it. */
  public static final String RETRY_CACHE_OF_TEN_MINUTES = "retryCacheExpiry: 10m";

  /** For tests that send once and expect an answer: a machine that stands still elects nobody. */
  public static final String SLOW_ELECTIONS = "electionTimeoutMin: 4s\nelectionTimeoutMax: 6s";

  /**
   * One member.
   *
   * @param id its node id
   * @param host the address of its machine
   * @param peerPort where its peers reach it
   * @param peerListenPort where it listens for them
   * @param clientPort where clients reach it
   * @param adminPort where it serves its metrics
   */
  record Member(
      String id, String host, int peerPort, int peerListenPort, int clientPort, int adminPort) {}

  private final String tuning;
  private final List<Member> members = new ArrayList<>();

  /**
   * A file for every member.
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

  /** The text of one member's file. */
  String text(String nodeId, Path dataDirectory, boolean listenOnAllAddresses) {
    StringBuilder text = new StringBuilder();
    text.append("nodeId: ").append(nodeId).append('\n');
    text.append("dataDirectory: ").append(dataDirectory).append('\n');
    members.stream()
        .filter(member -> member.id().equals(nodeId))
        .forEach(
            self -> {
              String host = listenOnAllAddresses ? "0.0.0.0" : self.host();
              text.append("adminListen: %s:%d%n".formatted(host, self.adminPort()));
              if (listenOnAllAddresses) {
                text.append("listen: %s:%d%n".formatted(host, self.clientPort()));
              }
              // Only if needed: the first release does not know this key.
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

  /** The text of the file of a node that joins others, whose client addresses are given. */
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
