package io.varve.cli.gateway;

import io.varve.gateway.identity.Grants;
import java.time.Instant;

/**
 * What a gateway lets a client in with.
 *
 * @param clientId whom
 * @param text the token, for {@code Authorization: Bearer}
 * @param expires until when it is good, by the gateway's clock
 * @param grants what the client may read and append to
 */
public record GatewayToken(String clientId, String text, Instant expires, Grants grants) {}
