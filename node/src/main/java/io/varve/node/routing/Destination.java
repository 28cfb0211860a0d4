package io.varve.node.routing;

import com.google.protobuf.ByteString;
import io.varve.sources.LogNames;

/**
 * The target log of an append, forwarded with it to the leader.
 *
 * @param identity a non-default log's identity according to the receiving node; empty if unknown
 */
public record Destination(String log, ByteString identity) {
  public static final Destination DEFAULT = new Destination(LogNames.DEFAULT, ByteString.EMPTY);

  /** For a rejected append whose response must reveal nothing about its log. */
  public static final Destination UNDISCLOSED = new Destination("", ByteString.EMPTY);

  boolean isDefault() {
    return log.equals(LogNames.DEFAULT);
  }
}
