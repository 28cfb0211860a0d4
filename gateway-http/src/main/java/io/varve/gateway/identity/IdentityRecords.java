package io.varve.gateway.identity;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.ConcurrencyScope;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.LatestOptions;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.Json;
import io.varve.sources.RevocationTypes;
import io.varve.sources.SystemSource;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.JsonNode;

/**
 * Encodes the records in {@link SystemSource#IDENTITY}. The newest event with key {@code client/ID}
 * is that client's state; {@code token/ID} and {@code user/ID} record revocations. Payloads are
 * JSON and contain no secrets.
 *
 * <p>Client events carry the tag {@code client:ID} for optimistic concurrency control ({@link
 * #unchanged}). Thread-safe.
 */
public final class IdentityRecords {

  /** A client was registered or readmitted. */
  public static final String CLIENT_REGISTERED = "ClientRegistered";

  /** A client was revoked. */
  public static final String CLIENT_REVOKED = RevocationTypes.CLIENT_REVOKED;

  /** A client's grants or name changed. */
  public static final String GRANTS_CHANGED = "GrantsChanged";

  /** A token was revoked. */
  public static final String TOKEN_REVOKED = RevocationTypes.TOKEN_REVOKED;

  /** A token was issued; in the source {@link SystemSource#TOKENS}. */
  public static final String TOKEN_ISSUED = "TokenIssued";

  /** The key prefix of client records. */
  public static final String CLIENT_PREFIX = "client/";

  /** The key prefix of token revocations. */
  public static final String TOKEN_PREFIX = "token/";

  /** The key prefix of user revocations. */
  public static final String USER_PREFIX = "user/";

  private static final String JSON = "application/json";
  private static final Set<String> CLIENT_FIELDS =
      Set.of("clientId", "status", "jwk", "grants", "name", "registered", "generation", "user");
  private static final Set<String> REVOCATION_FIELDS = Set.of("tokenId", "clientId", "expires");

  private IdentityRecords() {}

  /**
   * Validates and returns a client id.
   *
   * @throws IdentityFormatException if the id is not a SHA-256 thumbprint in base64url
   */
  public static String requireClientId(String clientId) {
    try {
      if (clientId.length() == ClientKey.ID_CHARACTERS
          && StrictBase64.decode(clientId).length == 32) {
        return clientId;
      }
    } catch (IllegalArgumentException e) {
      // Reported below.
    }
    throw new IdentityFormatException(
        "clientId",
        "a client id must be its key's SHA-256 thumbprint (RFC 7638) in base64url, "
            + ClientKey.ID_CHARACTERS
            + " characters");
  }

  /** The key of a client's record. */
  public static String clientKey(String clientId) {
    return CLIENT_PREFIX + requireClientId(clientId);
  }

  /** The key of a token's revocation. */
  public static String tokenKey(UUID tokenId) {
    return TOKEN_PREFIX + tokenId;
  }

  /**
   * The key of a user's revocation.
   *
   * @throws IdentityFormatException if no login can have this id
   */
  public static String userKey(String user) {
    if (user.isEmpty()
        || user.getBytes(UTF_8).length > Login.MAX_USER_BYTES
        || user.indexOf('\0') >= 0) {
      throw new IdentityFormatException(
          "user", "a user id must be 1 to " + Login.MAX_USER_BYTES + " bytes, without NUL");
    }
    return USER_PREFIX + user;
  }

  /**
   * Returns options for a linearizable read of a key's newest record. If there is none, the page is
   * empty or holds a longer key with this prefix.
   */
  public static LatestOptions latest(String key) {
    return LatestOptions.builder(SystemSource.IDENTITY.source()).keyPrefix(key).pageSize(1).build();
  }

  /** Returns the condition that a client has not changed since it was read at {@code position}. */
  public static ConcurrencyScope unchanged(String clientId, long position) {
    return new ConcurrencyScope(
        Filter.anyOf(
            FilterItem.builder()
                .source(SystemSource.IDENTITY.source())
                .tags(tag(clientId))
                .build()),
        position);
  }

  /**
   * Returns the event that stores a client record.
   *
   * @param type {@link #CLIENT_REGISTERED}, {@link #CLIENT_REVOKED} or {@link #GRANTS_CHANGED};
   *     describes the change to readers of the log
   */
  public static NewEvent event(String type, ClientRecord record) {
    return building(type, record).build();
  }

  static NewEvent.Builder building(String type, ClientRecord record) {
    return NewEvent.builder(SystemSource.IDENTITY.source(), type)
        .key(clientKey(record.clientId()))
        .tag(tag(record.clientId()))
        .contentType(JSON)
        .data(Json.object(out -> write(out, record)));
  }

  /** The event that revokes a token. */
  public static NewEvent event(TokenRevocation revocation) {
    return NewEvent.builder(SystemSource.IDENTITY.source(), TOKEN_REVOKED)
        .key(tokenKey(revocation.tokenId()))
        .contentType(JSON)
        .data(
            Json.object(out -> {
              out.writeStringProperty("tokenId", revocation.tokenId().toString());
              if (revocation.clientId().isPresent()) {
                out.writeStringProperty("clientId", revocation.clientId().get());
              }
              out.writeStringProperty("expires", revocation.expires().toString());
            }))
        .build();
  }

  /** Returns the event that records issuing a token. It does not contain the token. */
  static NewEvent tokenIssued(String clientId, UUID tokenId, Instant expires) {
    return NewEvent.builder(SystemSource.TOKENS.source(), TOKEN_ISSUED)
        .key(clientId)
        .contentType(JSON)
        .data(
            Json.object(out -> {
              out.writeStringProperty("clientId", clientId);
              out.writeStringProperty("tokenId", tokenId.toString());
              out.writeStringProperty("expires", expires.toString());
            }))
        .build();
  }

  /**
   * Decodes a client record.
   *
   * @throws IdentityFormatException if the event is malformed; the message gives its position
   */
  public static ClientRecord client(Event event) {
    try {
      JsonNode json = StrictJson.parse(event.data().toUtf8());
      StrictJson.requireOnly(json, "a client's record", CLIENT_FIELDS);
      ClientRecord record =
          new ClientRecord(
              text(json, "clientId"),
              switch (text(json, "status")) {
                case "active" -> false;
                case "revoked" -> true;
                default -> throw new IdentityFormatException("status", "unknown status");
              },
              json.has("jwk") ? Optional.of(ClientKey.of(json.get("jwk"))) : Optional.empty(),
              json.has("grants") ? Optional.of(grants(json.get("grants"))) : Optional.empty(),
              json.has("name") ? text(json, "name") : "",
              time(json, "registered"),
              number(json, "generation"),
              json.has("user") ? Optional.of(text(json, "user")) : Optional.empty());
      if (!event.key().equals(clientKey(record.clientId()))) {
        throw new IdentityFormatException("clientId", "the record belongs to another client");
      }
      return record;
    } catch (IllegalArgumentException e) {
      throw unreadable(event, e);
    }
  }

  /**
   * Decodes a token revocation.
   *
   * @throws IdentityFormatException if the event is malformed; the message gives its position
   */
  public static TokenRevocation tokenRevocation(Event event) {
    try {
      JsonNode json = StrictJson.parse(event.data().toUtf8());
      StrictJson.requireOnly(json, "a token's revocation", REVOCATION_FIELDS);
      return new TokenRevocation(
          UUID.fromString(text(json, "tokenId")),
          json.has("clientId") ? Optional.of(text(json, "clientId")) : Optional.empty(),
          time(json, "expires"));
    } catch (IllegalArgumentException e) {
      throw unreadable(event, e);
    }
  }

  public static void write(JsonGenerator out, Grants grants) {
    prefixes(out, "read", grants.read());
    prefixes(out, "append", grants.append());
    // Older gateways reject records with unknown fields, so they cannot ignore these restrictions.
    if (!grants.appendTypes().isEmpty()) {
      prefixes(out, "appendTypes", grants.appendTypes());
    }
    if (!grants.appendTags().isEmpty()) {
      prefixes(out, "appendTags", grants.appendTags());
    }
    if (!grants.logs().isEmpty()) {
      prefixes(out, "logs", grants.logs());
    }
  }

  private static void prefixes(JsonGenerator out, String name, List<String> prefixes) {
    out.writeArrayPropertyStart(name);
    for (String prefix : prefixes) {
      out.writeString(prefix);
    }
    out.writeEndArray();
  }

  /** Writes a client record's fields in their stored form. */
  public static void write(JsonGenerator out, ClientRecord record) {
    out.writeStringProperty("clientId", record.clientId());
    out.writeStringProperty("status", record.revoked() ? "revoked" : "active");
    if (record.key().isPresent()) {
      out.writeObjectPropertyStart("jwk");
      record.key().get().write(out);
      out.writeEndObject();
    }
    if (record.grants().isPresent()) {
      out.writeObjectPropertyStart("grants");
      write(out, record.grants().get());
      out.writeEndObject();
    }
    if (!record.name().isEmpty()) {
      out.writeStringProperty("name", record.name());
    }
    out.writeStringProperty("registered", record.registered().toString());
    out.writeNumberProperty("generation", record.generation());
    if (record.user().isPresent()) {
      out.writeStringProperty("user", record.user().get());
    }
  }

  static Grants grants(JsonNode json) {
    StrictJson.requireOnly(
        json, "grants", Set.of("read", "append", "appendTypes", "appendTags", "logs"));
    return new Grants(
        prefixes(json, "read"),
        prefixes(json, "append"),
        allowList(json, "appendTypes"),
        allowList(json, "appendTags"),
        json.has("logs") ? prefixes(json, "logs") : List.of());
  }

  private static List<String> allowList(JsonNode json, String name) {
    if (!json.has(name)) {
      return List.of();
    }
    List<String> names = prefixes(json, name);
    if (names.isEmpty()) {
      throw new IdentityFormatException(
          name, "'" + name + "' is empty: write [\"none\"], or omit it to use the gateway's list");
    }
    return names;
  }

  private static List<String> prefixes(JsonNode json, String name) {
    List<String> prefixes = new ArrayList<>();
    JsonNode list = json.path(name);
    if (!list.isArray()) {
      throw new IdentityFormatException(name, "'" + name + "' must be an array of prefixes");
    }
    for (JsonNode prefix : list) {
      if (!prefix.isString()) {
        throw new IdentityFormatException(name, "'" + name + "' must be an array of strings");
      }
      prefixes.add(prefix.stringValue());
    }
    return prefixes;
  }

  private static String text(JsonNode json, String name) {
    JsonNode value = json.path(name);
    if (!value.isString()) {
      throw new IdentityFormatException(name, "'" + name + "' is required and must be a string");
    }
    return value.stringValue();
  }

  private static long number(JsonNode json, String name) {
    JsonNode value = json.path(name);
    if (!value.isIntegralNumber() || !value.canConvertToLong()) {
      throw new IdentityFormatException(
          name, "'" + name + "' is required and must be a whole number");
    }
    return value.longValue();
  }

  private static Instant time(JsonNode json, String name) {
    try {
      return Instant.parse(text(json, name));
    } catch (DateTimeException e) {
      throw new IdentityFormatException(
          name, "'" + name + "' must be a time such as 2026-11-21T10:15:30Z");
    }
  }

  private static String tag(String clientId) {
    return "client:" + clientId;
  }

  private static IdentityFormatException unreadable(Event event, IllegalArgumentException e) {
    return new IdentityFormatException(
        e instanceof IdentityFormatException format ? format.field() : "",
        String.format(
            Locale.ROOT,
            "the event at position %d of source %s cannot be read: %s",
            event.position(),
            event.source(),
            e.getMessage()));
  }
}
