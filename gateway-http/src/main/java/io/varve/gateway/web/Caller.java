package io.varve.gateway.web;

import io.varve.client.NewEvent;
import io.varve.sources.Intents;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Who makes a request. {@link Access} checks what they may do.
 *
 * @param clientId the client its token names; empty in open mode, where callers may name any
 * @param grants what it may do
 * @param expires when its token ends; empty in open mode
 * @param user who has logged in; empty for a client that has only its key
 * @param ungranted why claims of the login grant nothing, for refusals; empty = all do
 * @param renewable whether its token ends with its login, and lasts longer if the client shows a
 *     newer one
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

  /** An event as it enters the log: tagged with its user, and with no other that it claims. */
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
   * The client whose origin an event may carry: the token's, or in open mode the one named.
   *
   * @param named the client that the request names, if it names one
   * @throws ProblemException if the request names another client than the token does, or none in
   *     open mode
   */
  public String origin(Optional<String> named) {
    if (clientId.isEmpty()) {
      return named.orElseThrow(
          () ->
              ProblemException.invalid(
                  "clientId", "in open mode the request must name its clientId"));
    }
    if (named.isPresent() && !named.equals(clientId)) {
      throw Access.denied(
          "the token is of client '" + clientId.get() + "', not of '" + named.get() + "'",
          "clientId");
    }
    return clientId.get();
  }
}
