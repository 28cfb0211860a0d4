package io.varve.node.security;

import io.grpc.Metadata;
import java.util.Optional;

/** The header {@code authorization: Bearer TOKEN} of a call. */
public final class BearerHeader {

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  private static final String SCHEME = "Bearer ";

  private BearerHeader() {}

  /** Returns the call's bearer token, if any. The scheme is case-insensitive. */
  public static Optional<String> token(Metadata headers) {
    return Optional.ofNullable(headers.get(AUTHORIZATION))
        .filter(shown -> shown.regionMatches(true, 0, SCHEME, 0, SCHEME.length()))
        .map(shown -> shown.substring(SCHEME.length()).strip());
  }
}
