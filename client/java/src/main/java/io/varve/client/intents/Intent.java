package io.varve.client.intents;

import io.varve.client.Event;
import io.varve.client.Share;
import io.varve.client.internal.json.Json;
import io.varve.sources.Intents;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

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

  static Intent of(String log, Event event) {
    JsonNode metadata = Json.MAPPER.readTree(event.metadata().toUtf8());
    JsonNode asker = metadata.path(Intents.ASKER);
    return new Intent(
        event.id(),
        event.clientId(),
        asker.path("user").stringValueOpt(),
        new Rights(texts(asker.path("read")), texts(asker.path("append"))),
        metadata.path(Intents.BUILDS_ON).stringValueOpt(),
        log,
        event);
  }

  private static List<String> texts(JsonNode array) {
    List<String> texts = new ArrayList<>();
    array.forEach(one -> texts.add(one.asString()));
    return texts;
  }
}
