package io.varve.cli.gateway;

import io.varve.gateway.identity.Grants;
import java.time.Instant;

/**
 * A token issued by a gateway.
 *
 * @param clientId the token's holder
 * @param text the token, for {@code Authorization: Bearer}
 * @param expires the expiry, by the gateway's clock
 * @param grants what the client may read and append to
 */
public record GatewayToken(String clientId, String text, Instant expires, Grants grants) {}
