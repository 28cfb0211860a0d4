package io.varve.node.routing;

import com.google.protobuf.ByteString;

/**
 * The log that an append is for. It travels with the append, to the leader too.
 *
 * @param log its name; empty = the default one
 * @param identity of another log, as the node that took the append in knows it; empty = not known
 */
public record Destination(String log, ByteString identity) {
  public static final Destination DEFAULT = new Destination("", ByteString.EMPTY);

  boolean isDefault() {
    return log.isEmpty();
  }
}
