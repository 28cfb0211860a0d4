package io.varve.gateway;

import io.varve.gateway.identity.IdentityOptions;
import java.nio.file.Path;

/** Identity settings for tests whose subject is not the lists of types and tags. */
public final class TestIdentity {
  private TestIdentity() {}

  /** Lets any key register, and write any type and tag to its own sources. */
  public static IdentityOptions.Builder selfRegistering(Path signingKeys) {
    IdentityOptions defaults = IdentityOptions.keys(signingKeys);
    return defaults.toBuilder()
        .selfRegistration(true)
        .defaultGrants(defaults.defaultGrants().allowingAny());
  }
}
