package io.varve.gateway.identity;

import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;

/**
 * The record of a revoked token. Immutable.
 *
 * @param tokenId the token's {@code jti}
 * @param clientId the token's client, if the revoker knew it
 * @param expires the token's latest possible expiry, after which this record is obsolete
 */
public record TokenRevocation(UUID tokenId, Optional<String> clientId, Instant expires) {
  public TokenRevocation {
    Objects.requireNonNull(tokenId, "tokenId");
    Objects.requireNonNull(expires, "expires");
    clientId.ifPresent(IdentityRecords::requireClientId);
  }
}
