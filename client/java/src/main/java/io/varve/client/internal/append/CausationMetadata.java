package io.varve.client.internal.append;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.varve.client.AppendRequest;
import io.varve.client.Bytes;
import io.varve.client.Event;
import io.varve.client.Reaction;
import io.varve.client.internal.text.Names;
import java.util.Optional;

/**
 * Reads and writes {@code causationId} and {@code correlationId} in event metadata. The written
 * bytes depend only on the request, so a retry is the same append.
 */
public final class CausationMetadata {
  private static final String CAUSATION = "causationId";
  private static final String CORRELATION = "correlationId";

  /** The longest value that an index lists. */
  private static final int MAX_ID_BYTES = 512;

  private CausationMetadata() {}

  /** Returns a reaction with the causation and correlation ids that an event of a log passes on. */
  public static Reaction withCause(Reaction reaction, String causeLog, Event cause) {
    String id = cause.id().isEmpty() ? causeLog + "@" + cause.position() : cause.id();
    return new Reaction(
        reaction.group(),
        reaction.log(),
        reaction.source(),
        reaction.version(),
        id,
        correlationId(cause).orElse(id));
  }

  /** Returns an event's correlation id, if an index could list it. A device may have written it. */
  private static Optional<String> correlationId(Event event) {
    return Optional.of(EventMetadata.read(event.metadata(), CORRELATION))
        .filter(id ->
            !id.isEmpty()
                && id.indexOf(0) < 0
                && Names.indexOfUnpairedSurrogate(id, 0) < 0
                && id.getBytes(UTF_8).length <= MAX_ID_BYTES);
  }

  /** Adds a reaction's ids to each event that can take them, also those of timers. */
  public static AppendRequest inject(AppendRequest request) {
    return request
        .reaction()
        .filter(reaction -> !reaction.causationId().isEmpty())
        .map(reaction -> EventMetadata.map(request, metadata -> add(metadata, reaction)))
        .filter(injected -> !EventMetadata.isLarge(injected))
        .orElse(request);
  }

  private static Bytes add(Bytes metadata, Reaction reaction) {
    Bytes caused = EventMetadata.add(metadata, CAUSATION, reaction.causationId());
    return EventMetadata.add(caused, CORRELATION, reaction.correlationId());
  }
}
