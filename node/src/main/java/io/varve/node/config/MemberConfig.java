package io.varve.node.config;

import java.util.regex.Pattern;

/**
 * One configured member.
 *
 * @param id its node id, 1 to 64 characters of {@code [A-Za-z0-9._-]}, unique in the cluster
 * @param peerAddress where peers reach its Raft server, HOST:PORT
 * @param clientAddress where clients and peers reach its gRPC API, HOST:PORT
 */
public record MemberConfig(String id, String peerAddress, String clientAddress) {

  /** The syntax of an id, for error messages. */
  public static final String ID_RULE = "an id must have 1 to 64 characters of A-Za-z0-9._-";

  private static final Pattern ID = Pattern.compile("[A-Za-z0-9._-]{1,64}");

  /** Whether the text is a valid node id. */
  public static boolean isId(String text) {
    return ID.matcher(text).matches();
  }
}
