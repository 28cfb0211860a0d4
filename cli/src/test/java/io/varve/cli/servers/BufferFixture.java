package io.varve.cli.servers;

import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.commands.Command;
import io.varve.client.commands.EventType;
import io.varve.client.commands.Key;
import io.varve.client.commands.Rejection;
import io.varve.client.intents.IntentHandlers;
import io.varve.client.localfirst.LocalBuffer;
import io.varve.client.localfirst.LocalIntent;
import io.varve.client.serialization.EventTypes;
import io.varve.client.serialization.EventWith;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Writes a local-first buffer with events and intents in every stage of delivery, for {@link
 * ReleasedBuffer}. {@code tests/released/store} runs this source file with the jars of a release,
 * so it can use no other test class.
 */
public final class BufferFixture {
  static final String LOG = "tenant-devices";
  static final String SOURCE = "hall";

  @EventType("Wanted")
  record Wanted(String seat) {}

  @EventType("Taken")
  record Taken(String seat) {}

  record SoldOut(String seat) implements Rejection {}

  @Command
  record Take(@Key String hall, String seat) {
    Object handle() {
      return seat.equals("refused") ? new SoldOut(seat) : EventWith.of(new Taken(seat)).key(seat);
    }
  }

  private BufferFixture() {}

  /** Takes the nodes' addresses, the gateway's URL and the buffer's directory. */
  public static void main(String[] arguments) throws Exception {
    URI gateway = URI.create(arguments[1]);
    Path directory = Path.of(arguments[2]);
    LocalIntent unacknowledged;
    try (VarveClient client = VarveClient.builder().target(arguments[0]).build();
        LocalBuffer buffer = open(gateway, directory)) {
      buffer.append(event("Noted", "sent-event"));
      buffer.intend(event("Wanted", "accepted"));
      buffer.intend(event("Wanted", "refused"));
      decideAll(client, buffer);
      buffer.source(SOURCE).caughtUp().get(1, TimeUnit.MINUTES);
      buffer.intend(event("Wanted", "undecided"));
      buffer.landed().get(1, TimeUnit.MINUTES);
    }
    try (LocalBuffer buffer = openOffline(directory)) {
      unacknowledged = buffer.intend(event("Wanted", "unacknowledged"));
    }
    // A copy sends that intent: the log has it, but the buffer never gets the response.
    Path copy = Files.createDirectory(directory.resolveSibling("buffer-copy"));
    for (String file : List.of("default.key", "default.mv.db")) {
      Files.copy(directory.resolve(file), copy.resolve(file));
    }
    try (LocalBuffer buffer = open(gateway, copy)) {
      buffer.landed().get(1, TimeUnit.MINUTES);
    }
    try (LocalBuffer buffer = openOffline(directory)) {
      buffer.append(event("Noted", "unsent-event"));
      buffer.intend(event("Wanted", "unsent"), unacknowledged);
    }
  }

  static LocalBuffer open(URI gateway, Path directory) {
    return LocalBuffer.builder().gateway(gateway).directory(directory).open();
  }

  static LocalBuffer openOffline(Path directory) {
    return open(URI.create("http://127.0.0.1:1"), directory);
  }

  /** Runs an intent handler until the buffer has a verdict for each of its intents. */
  @SuppressWarnings("try") // The consumer works while the block runs.
  static void decideAll(VarveClient client, LocalBuffer buffer) throws Exception {
    IntentHandlers handlers =
        IntentHandlers.builder(EventTypes.of(Wanted.class, Taken.class))
            .on(Wanted.class, (wanted, intent) -> new Take(SOURCE, wanted.seat()))
            .build();
    try (var _ = handlers.consumer(client.log(LOG), "intents").start()) {
      for (LocalIntent intent : buffer.intents()) {
        buffer.verdict(intent.id()).get(1, TimeUnit.MINUTES);
      }
    }
  }

  private static NewEvent event(String type, String seat) {
    return NewEvent.builder(SOURCE, type).key(seat).data("{\"seat\":\"" + seat + "\"}").build();
  }
}
