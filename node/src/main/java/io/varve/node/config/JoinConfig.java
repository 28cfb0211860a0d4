package io.varve.node.config;

import java.util.List;

/**
 * Settings for joining an existing cluster.
 *
 * @param self this node's id and advertised addresses
 * @param contacts the gRPC addresses of one or more members, HOST:PORT
 */
public record JoinConfig(MemberConfig self, List<String> contacts) {

  public JoinConfig {
    contacts = List.copyOf(contacts);
    if (contacts.isEmpty()) {
      throw new IllegalArgumentException("joining requires the address of at least one member");
    }
  }
}
