package io.varve.node.routing;

import com.google.protobuf.ByteString;

/**
 * The target log of an append, forwarded with it to the leader.
 *
 * @param log the log's name; empty for the default log
 * @param identity a non-default log's identity according to the receiving node; empty if unknown
 */
public record Destination(String log, ByteString identity) {
  public static final Destination DEFAULT = new Destination("", ByteString.EMPTY);

  boolean isDefault() {
    return log.isEmpty();
  }
}
