package io.varve.node.security;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.node.wire.Errors;
import io.varve.proto.v1.Append;
import io.varve.proto.v1.Error;
import io.varve.proto.v1.ErrorCode;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.OwnSource;
import io.varve.statemachine.LogReader;
import java.util.Optional;

/**
 * Keeps a revoked user from registering a new device. Gateways refuse that themselves, but those of
 * earlier releases know only revoked clients.
 */
public final class RevokedUsers {
  private static final String SOURCE = OwnSource.IDENTITY.source();

  private RevokedUsers() {}

  /**
   * Why an append is refused, if it is. An import, which has an origin, copies history and is not.
   */
  public static Optional<Error> check(Append append, LogReader reader) {
    for (int i = 0; i < append.getEventsCount() && !append.hasOrigin(); i++) {
      NewEvent event = append.getEvents(i);
      if (event.getSource().equals(SOURCE)
          && activeUser(event).filter(user -> isRevoked(user, reader)).isPresent()) {
        return Optional.of(
            Errors.of(
                ErrorCode.ERROR_CODE_PERMISSION_DENIED,
                "append.events[" + i + "]",
                "the client's user was revoked: 'varve token register --user' lets the user in again"));
      }
    }
    return Optional.empty();
  }

  private static Optional<String> activeUser(NewEvent event) {
    try {
      JsonNode record = Json.MAPPER.readTree(event.getData().toStringUtf8());
      return record.path("status").asText().equals("active")
          ? Optional.ofNullable(record.path("user").textValue())
          : Optional.empty();
    } catch (JsonProcessingException noRecord) {
      return Optional.empty();
    }
  }

  private static boolean isRevoked(String user, LogReader reader) {
    String key = "user/" + user;
    return reader.latest(SOURCE, key, "", 1, Long.MAX_VALUE).events().stream()
        .anyMatch(event -> event.key().equals(key));
  }

  /** Made at the first record, and not at every start. */
  private static final class Json {
    static final ObjectMapper MAPPER = new ObjectMapper();
  }
}
