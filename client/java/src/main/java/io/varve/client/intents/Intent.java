package io.varve.client.intents;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.varve.client.Event;
import io.varve.client.Share;
import io.varve.sources.Intents;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A device's request for a service to decide. The gateway sets {@code client}, {@code user} and
 * {@code rights}, so the device cannot forge them. Everything else is untrusted input.
 *
 * @param id the id that the device assigned
 * @param client the id of the client that wrote it
 * @param user the logged-in user; empty for a client authenticated only by its key
 * @param rights the client's grants when the intent committed, without its shares
 * @param buildsOn the id of an earlier, accepted intent of the same client
 * @param log the log name
 * @param event the raw event
 */
public record Intent(
    String id,
    String client,
    Optional<String> user,
    Rights rights,
    Optional<String> buildsOn,
    String log,
    Event event) {
  private static final ObjectMapper JSON = new ObjectMapper();

  /**
   * A client's grants.
   *
   * @param read prefixes of the sources that it may read; {@code *} = all
   * @param append prefixes of those that it may append to
   */
  public record Rights(List<String> read, List<String> append) {
    public Rights {
      read = List.copyOf(read);
      append = List.copyOf(append);
    }

    /** Whether the client may read a source. */
    public boolean mayRead(String source) {
      return covers(read, source);
    }

    /** Whether the client may append to a source directly. */
    public boolean mayAppend(String source) {
      return covers(append, source);
    }

    private static boolean covers(List<String> prefixes, String source) {
      return prefixes.stream().anyMatch(prefix -> prefix.equals("*") || source.startsWith(prefix));
    }
  }

  /**
   * The client and its user, if any, for {@link io.varve.client.commands.Decision#sharedAccess}.
   */
  public List<Share.Holder> caller() {
    return Stream.concat(user.map(Share::with).stream(), Stream.of(Share.withClient(client)))
        .toList();
  }

  static Intent of(String log, Event event) throws JsonProcessingException {
    JsonNode metadata = JSON.readTree(event.metadata().toUtf8());
    JsonNode asker = metadata.path(Intents.ASKER);
    return new Intent(
        event.id(),
        event.clientId(),
        Optional.ofNullable(asker.path("user").textValue()),
        new Rights(texts(asker.path("read")), texts(asker.path("append"))),
        Optional.ofNullable(metadata.path(Intents.BUILDS_ON).textValue()),
        log,
        event);
  }

  private static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(one -> texts.add(one.asText()));
    return texts;
  }
}
