package io.varve.gateway.identity;

import io.varve.client.AppendRequest;
import io.varve.client.AppendResult;
import io.varve.client.Bytes;
import io.varve.client.ConcurrencyScope;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.LatestOptions;
import io.varve.client.LatestPage;
import io.varve.client.NewEvent;
import io.varve.client.Paged;
import io.varve.client.VarveClient;
import io.varve.client.json.Json;
import io.varve.sources.OwnSource;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Revokes and admits users, with all their devices. Its methods block. Thread-safe.
 *
 * <p>A user's revocation is one record, which gateways heed at once. Released gateways know only
 * clients, so each device is revoked too, and the nodes refuse to register further ones.
 */
public final class Users {

  /** The metadata of a device's revocation that is undone with its user's. */
  private static final Bytes WITH_USER = Bytes.utf8("{\"with\":\"user\"}");

  private final VarveClient client;

  public Users(VarveClient client) {
    this.client = client;
  }

  /**
   * Shuts a user out, also one who has never logged in. May be repeated.
   *
   * @param by who does it, for the log; empty = not said
   * @return how many of the user's devices were revoked now
   * @throws IdentityFormatException if the id can be no user's
   */
  public int revoke(String user, String by, Instant now) {
    client
        .append(
            record(user, IdentityRecords.CLIENT_REVOKED)
                .data(Json.object(out -> out.writeStringField("user", user)))
                .metadata(by.isEmpty() ? "" : Json.object(out -> out.writeStringField("by", by)))
                .build())
        .orThrow();
    ClientRecord keyless =
        new ClientRecord(
            Login.clientId(user),
            false,
            Optional.empty(),
            Optional.empty(),
            "",
            now,
            0,
            Optional.of(user));
    change(
        keyless.clientId(), event -> revoked(event.map(IdentityRecords::client).orElse(keyless)));
    return (int)
        devices(user).stream()
            .filter(
                id ->
                    change(id, event -> event.map(IdentityRecords::client).flatMap(Users::revoked)))
            .count();
  }

  /**
   * Lets a revoked user in again, on the devices that were not revoked by themselves.
   *
   * @return how many devices were let in again
   * @throws IdentityFormatException if the id can be no user's
   */
  public int admit(String user) {
    client
        .append(record(user, IdentityRecords.CLIENT_REGISTERED).tombstone(true).build())
        .orThrow();
    change(Login.clientId(user), Users::admitted);
    return (int) devices(user).stream().filter(id -> change(id, Users::admitted)).count();
  }

  private static NewEvent.Builder record(String user, String type) {
    String key = IdentityRecords.userKey(user);
    return NewEvent.builder(OwnSource.IDENTITY.source(), type)
        .key(key)
        .tag(key)
        .contentType("application/json");
  }

  /** The condition that a user was not revoked behind a position. */
  static ConcurrencyScope unchanged(String user, long position) {
    return new ConcurrencyScope(
        Filter.anyOf(
            FilterItem.builder()
                .source(OwnSource.IDENTITY.source())
                .tags(IdentityRecords.userKey(user))
                .build()),
        position);
  }

  private static Optional<NewEvent> revoked(ClientRecord record) {
    return record.revoked()
        ? Optional.empty()
        : Optional.of(
            IdentityRecords.building(IdentityRecords.CLIENT_REVOKED, record.revoke())
                .metadata(WITH_USER)
                .build());
  }

  private static Optional<NewEvent> admitted(Optional<Event> newest) {
    return newest
        .filter(event -> event.metadata().equals(WITH_USER))
        .map(
            event ->
                IdentityRecords.event(
                    IdentityRecords.CLIENT_REGISTERED, IdentityRecords.client(event).admit()));
  }

  /** Goes through all clients: their records have no index by user. */
  private List<String> devices(String user) {
    List<String> devices = new ArrayList<>();
    LatestOptions all =
        LatestOptions.builder(OwnSource.IDENTITY.source())
            .keyPrefix(IdentityRecords.CLIENT_PREFIX)
            .build();
    try (Paged<Event> events = client.readLatest(all)) {
      for (Event event : events) {
        if (Fact.of(event) instanceof Fact.Client known
            && known.record().user().equals(Optional.of(user))) {
          devices.add(known.record().clientId());
        }
      }
    }
    return devices;
  }

  /** Appends what follows from a client's newest record, if anything does, and says so. */
  private boolean change(String clientId, Function<Optional<Event>, Optional<NewEvent>> next) {
    while (true) {
      LatestPage page =
          client
              .readLatestPageAsync(IdentityRecords.latest(IdentityRecords.clientKey(clientId)))
              .join();
      Optional<NewEvent> event = next.apply(page.events().stream().findFirst());
      if (event.isEmpty()) {
        return false;
      }
      AppendRequest request =
          AppendRequest.of(
              List.of(event.get()), List.of(IdentityRecords.unchanged(clientId, page.asOf())));
      if (client.append(request) instanceof AppendResult.Appended) {
        return true;
      }
    }
  }
}
