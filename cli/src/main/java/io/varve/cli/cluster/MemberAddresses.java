package io.varve.cli.cluster;

import picocli.CommandLine.Option;

/** Options for a new member's addresses. */
final class MemberAddresses {

  @Option(
      names = "--peer-address",
      paramLabel = "HOST:PORT",
      description =
          "Address of the node's Raft server; cannot be changed later. Optional for a"
              + " current or former member.")
  private String peer = "";

  @Option(
      names = "--client-address",
      paramLabel = "HOST:PORT",
      description =
          "Address of the node's gRPC API, for clients and other nodes. Optional for a"
              + " current or former member.")
  private String client = "";

  String peer() {
    return peer;
  }

  String client() {
    return client;
  }
}
