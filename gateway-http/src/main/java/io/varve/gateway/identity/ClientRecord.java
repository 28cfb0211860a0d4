package io.varve.gateway.identity;

import io.varve.sources.SourcePrefixes;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;

/**
 * A client's record in the log. Immutable.
 *
 * @param clientId the client's id
 * @param revoked whether the client is revoked: its tokens are rejected and it gets no new ones
 * @param key the public key; empty if the client was revoked before registering
 * @param grants the grants, with {@code {client}} unexpanded; if empty, the gateway's defaults
 *     apply
 * @param name the display name; 0 to {@value #MAX_NAME} characters
 * @param registered the time of the first registration or revocation, by the writer's clock
 * @param generation the number of revocations, which keeps old tokens invalid after the client is
 *     readmitted
 * @param user the device's owner; the client gets tokens only with this user's login
 */
public record ClientRecord(
    String clientId,
    boolean revoked,
    Optional<ClientKey> key,
    Optional<Grants> grants,
    String name,
    Instant registered,
    long generation,
    Optional<String> user) {

  /** The longest name, in characters. */
  public static final int MAX_NAME = 200;

  public ClientRecord {
    IdentityRecords.requireClientId(clientId);
    Objects.requireNonNull(key, "key");
    Objects.requireNonNull(grants, "grants");
    Objects.requireNonNull(registered, "registered");
    if (name.length() > MAX_NAME) {
      throw new IdentityFormatException(
          "name", "a name must be at most " + MAX_NAME + " characters, got " + name.length());
    }
    if (generation < 0) {
      throw new IdentityFormatException("generation", "the generation must not be negative");
    }
    if (key.isPresent() && !key.get().clientId().equals(clientId)) {
      throw new IdentityFormatException("jwk", "the key belongs to client " + key.get().clientId());
    }
  }

  /** Creates a record without a user. */
  public ClientRecord(
      String clientId,
      boolean revoked,
      Optional<ClientKey> key,
      Optional<Grants> grants,
      String name,
      Instant registered,
      long generation) {
    this(clientId, revoked, key, grants, name, registered, generation, Optional.empty());
  }

  /** Returns the record of a newly registered client. */
  public static ClientRecord registered(ClientKey key, Instant now) {
    return new ClientRecord(key.clientId(), false, Optional.of(key), Optional.empty(), "", now, 0);
  }

  /** Returns a revoked record for an unregistered client, which blocks self-registration. */
  public static ClientRecord revoked(String clientId, Instant now) {
    return new ClientRecord(clientId, true, Optional.empty(), Optional.empty(), "", now, 1);
  }

  /** Returns a revoked copy with the next generation. */
  public ClientRecord revoke() {
    return new ClientRecord(clientId, true, key, grants, name, registered, generation + 1, user);
  }

  /**
   * Returns a copy with the given key.
   *
   * @throws RevokedClientException if the client is revoked
   */
  public ClientRecord register(ClientKey key) {
    requireActive();
    return new ClientRecord(
        clientId, false, Optional.of(key), grants, name, registered, generation, user);
  }

  /** Returns an active copy. */
  public ClientRecord readmit() {
    return new ClientRecord(clientId, false, key, grants, name, registered, generation, user);
  }

  /**
   * Returns a copy with explicit grants.
   *
   * @throws RevokedClientException if the client is revoked
   * @throws IdentityFormatException if it is a user's device, whose next login would replace them,
   *     or if a new prefix lacks a separator
   */
  public ClientRecord withGrants(Grants grants) {
    requireActive();
    if (user.isPresent()) {
      throw new IdentityFormatException(
          "clientId",
          "cannot set the grants of a user's device: they come from the login's claims. Change the"
              + " claims at the login provider, or revoke the user with 'varve token revoke --user'");
    }
    requireSeparators(grants, "read", Grants::read);
    requireSeparators(grants, "append", Grants::append);
    return new ClientRecord(
        clientId, revoked, key, Optional.of(grants), name, registered, generation, user);
  }

  /** Exempts the prefixes that the client already has, so that its other grants can change. */
  private void requireSeparators(
      Grants next, String field, Function<Grants, List<String>> prefixes) {
    List<String> stored =
        grants
            .filter(old -> old.usableLogs().containsAll(next.usableLogs()))
            .map(prefixes)
            .orElse(List.of());
    for (String prefix : prefixes.apply(next)) {
      Optional<String> why = SourcePrefixes.whyOpenEnded(prefix);
      if (why.isPresent() && !stored.contains(prefix)) {
        throw new IdentityFormatException(field, why.get());
      }
    }
  }

  private void requireActive() {
    if (revoked) {
      throw new RevokedClientException(clientId);
    }
  }

  /**
   * Returns a copy with the given name.
   *
   * @throws RevokedClientException if the client is revoked
   */
  public ClientRecord withName(String name) {
    requireActive();
    return new ClientRecord(clientId, revoked, key, grants, name, registered, generation, user);
  }

  /** Returns a copy with the login's user and grants. */
  ClientRecord loggedIn(Login login) {
    return new ClientRecord(
        clientId,
        revoked,
        key,
        Optional.of(login.grants()),
        name,
        registered,
        generation,
        Optional.of(login.user()));
  }
}
