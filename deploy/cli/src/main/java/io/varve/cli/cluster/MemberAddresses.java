package io.varve.cli.cluster;

import picocli.CommandLine.Option;

/** Where a new member is reached. */
final class MemberAddresses {

  @Option(
      names = "--peer-address",
      paramLabel = "HOST:PORT",
      description =
          "Where the other nodes will reach its Raft server; cannot be changed later. May be left"
              + " out for a node that is or was a member.")
  private String peer = "";

  @Option(
      names = "--client-address",
      paramLabel = "HOST:PORT",
      description =
          "Where clients and the other nodes will reach its gRPC API. May be left out likewise.")
  private String client = "";

  String peer() {
    return peer;
  }

  String client() {
    return client;
  }
}
