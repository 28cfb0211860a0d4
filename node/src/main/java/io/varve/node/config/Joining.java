package io.varve.node.config;

import java.util.List;

/**
 * How a node comes into a cluster that it did not help to found.
 *
 * @param self its id, and where peers and clients reach it
 * @param contacts where the gRPC API of one or more members is, HOST:PORT
 */
public record Joining(MemberConfig self, List<String> contacts) {

  public Joining {
    contacts = List.copyOf(contacts);
    if (contacts.isEmpty()) {
      throw new IllegalArgumentException("a node joins by the address of at least one member");
    }
  }
}
