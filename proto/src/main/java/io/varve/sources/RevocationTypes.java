package io.varve.sources;

/** The event types in {@link SystemSource#IDENTITY} that gateways write and restores repeat. */
public final class RevocationTypes {
  /** A client was revoked. */
  public static final String CLIENT_REVOKED = "ClientRevoked";

  /** A token was revoked. */
  public static final String TOKEN_REVOKED = "TokenRevoked";

  private RevocationTypes() {}
}
