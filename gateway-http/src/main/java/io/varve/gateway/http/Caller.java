package io.varve.gateway.http;

import io.varve.client.NewEvent;
import io.varve.sources.Intents;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The principal of a request, which {@link Access} authorizes.
 *
 * @param clientId the token's client; empty in open mode, where callers may claim any id
 * @param grants the caller's permissions
 * @param expires the token's expiry time; empty in open mode
 * @param user the logged-in user; empty for a client that has only a key
 * @param ungranted why some login claims granted nothing, for error messages; otherwise empty
 * @param renewable whether the token expires with its login and a newer login can extend it
 */
public record Caller(
    Optional<String> clientId,
    Permissions grants,
    Optional<Instant> expires,
    Optional<String> user,
    String ungranted,
    boolean renewable) {

  public Caller {
    Objects.requireNonNull(clientId, "clientId");
    Objects.requireNonNull(grants, "grants");
    Objects.requireNonNull(expires, "expires");
  }

  /** A caller without a login. */
  public Caller(Optional<String> clientId, Permissions grants, Optional<Instant> expires) {
    this(clientId, grants, expires, Optional.empty(), "", false);
  }

  /** Returns this caller with these shares, in place of any that it had. */
  public Caller withShares(List<HeldShares> held) {
    List<HeldShares> shares = held.stream().filter(one -> !one.prefixes().isEmpty()).toList();
    String note =
        shares.stream().anyMatch(HeldShares::truncated)
            ? "it has too many shares, and only the first " + HeldShares.MAX + " count"
            : ungranted;
    Permissions own = grants instanceof SharedPermissions shared ? shared.grants() : grants;
    return new Caller(clientId, new SharedPermissions(own, shares), expires, user, note, renewable);
  }

  /** Removes any client-supplied user tags and adds the authenticated user's tag, if any. */
  public NewEvent attributed(NewEvent event) {
    if (user.isEmpty()
        && event.tags().stream().noneMatch(tag -> tag.startsWith(Intents.USER_TAG))) {
      return event;
    }
    List<String> tags =
        Stream.concat(
                event.tags().stream().filter(tag -> !tag.startsWith(Intents.USER_TAG)),
                user.map(id -> Intents.USER_TAG + id).stream())
            .toList();
    return event.toBuilder().clearTags().tags(tags).build();
  }

  /**
   * Returns the client id for event origins: the token's, or in open mode the request's.
   *
   * @param named the client id in the request, if any
   * @throws ProblemException if that id differs from the token's, or is missing in open mode
   */
  public String origin(Optional<String> named) {
    if (clientId.isEmpty()) {
      return named.orElseThrow(() ->
          ProblemException.invalid("clientId", "in open mode the request must name its clientId"));
    }
    if (named.isPresent() && !named.equals(clientId)) {
      throw Access.denied(
          "the token belongs to client '" + clientId.get() + "', not '" + named.get() + "'",
          "clientId");
    }
    return clientId.get();
  }
}
