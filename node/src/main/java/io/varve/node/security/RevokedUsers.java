package io.varve.node.security;

import io.varve.node.records.RawRecord;
import io.varve.node.records.RecordJson;
import io.varve.node.records.SystemRecords;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.NewEvent;
import io.varve.proto.v1.ShareHolder;
import io.varve.sources.SystemSource;
import io.varve.statemachine.LogReader;
import java.util.Optional;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;

/**
 * Keeps a revoked user from registering a new device. Gateways refuse that themselves, but those of
 * earlier releases know only revoked clients.
 */
public final class RevokedUsers {
  private static final String SOURCE = SystemSource.IDENTITY.source();

  /** A user has a record only while it is revoked. */
  private static final SystemRecords<RawRecord> IDENTITIES =
      SystemRecords.raw(SystemSource.IDENTITY);

  private static final SystemRecords<String> STATUSES =
      new SystemRecords<>(
          SOURCE,
          SystemRecords.OnMalformed.SKIP,
          event -> Optional.of(RecordJson.read(event.data()).path("status").asString("")));

  private RevokedUsers() {}

  /**
   * Returns the error if an append is rejected. Imports, which have an origin, copy history and are
   * exempt.
   */
  public static Optional<Error> check(Append append, LogReader reader) {
    for (int i = 0; i < append.getEventsCount() && !append.hasOrigin(); i++) {
      NewEvent event = append.getEvents(i);
      if (event.getSource().equals(SOURCE)
          && activeUser(event)
              .flatMap(user -> IDENTITIES.get(reader, "user/" + user))
              .isPresent()) {
        return Optional.of(
            Errors.of(
                ErrorCode.ERROR_CODE_PERMISSION_DENIED,
                "append.events[" + i + "]",
                "the client's user was revoked: 'varve token readmit --user' readmits the user"));
      }
    }
    return Optional.empty();
  }

  /** Whether the default log records a user or a client as revoked. */
  public static boolean isRevoked(ShareHolder holder, LogReader reader) {
    return holder.hasUser()
        ? IDENTITIES.get(reader, "user/" + holder.getUser()).isPresent()
        : STATUSES.get(reader, "client/" + holder.getClient()).equals(Optional.of("revoked"));
  }

  private static Optional<String> activeUser(NewEvent event) {
    try {
      JsonNode record = RecordJson.read(event.getData());
      return record.path("status").asString("").equals("active")
          ? record.path("user").stringValueOpt()
          : Optional.empty();
    } catch (JacksonException noRecord) {
      return Optional.empty();
    }
  }
}
