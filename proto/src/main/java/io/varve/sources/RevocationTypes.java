package io.varve.sources;

import java.util.List;

/** The types of the revocations that restores repeat. */
public final class RevocationTypes {
  /** A client was revoked. */
  public static final String CLIENT_REVOKED = "ClientRevoked";

  /** A token was revoked. */
  public static final String TOKEN_REVOKED = "TokenRevoked";

  /** A service's access token was revoked. */
  public static final String ACCESS_REVOKED = "AccessRevoked";

  public static final List<String> ALL = List.of(CLIENT_REVOKED, TOKEN_REVOKED, ACCESS_REVOKED);

  private RevocationTypes() {}
}
