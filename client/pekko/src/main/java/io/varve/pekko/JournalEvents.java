package io.varve.pekko;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.client.Event;
import io.varve.client.Filter;
import io.varve.client.FilterItem;
import io.varve.client.NewEvent;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** Maps Pekko's events to Varve's: the persistence id is the source, and its number the version. */
final class JournalEvents {
  private static final String REJECTED = "PekkoEventRejected";

  /** Any range of the 1,024 slices then fits the 16 items of a subscription's filter. */
  private static final int SLICES_PER_STREAM = 64;

  private final Payloads payloads;
  private final Persistence persistence;

  JournalEvents(ActorSystem system) {
    payloads = new Payloads(system);
    persistence = Persistence.get(system);
  }

  NewEvent encode(PersistentRepr repr) {
    Object value = repr.payload() instanceof Tagged tagged ? tagged.payload() : repr.payload();
    Payloads.Serialized serialized = payloads.serialize(value, repr.metadata());
    serialized.metadata().put("writerUuid", repr.writerUuid());
    if (!repr.manifest().isEmpty()) {
      serialized.metadata().put("adapterManifest", repr.manifest());
    }
    NewEvent.Builder event =
        NewEvent.builder(repr.persistenceId(), typeOf(value))
            .sourceType(entityType(repr.persistenceId()))
            .streamId(Integer.toString(slice(repr.persistenceId()) / SLICES_PER_STREAM))
            .data(serialized.data())
            .contentType(serialized.contentType())
            .metadata(serialized.metadata().toString());
    if (repr.payload() instanceof Tagged tagged) {
      event.tags(CollectionConverters.asJava(tagged.tags()));
    }
    return event.build();
  }

  PersistentRepr decode(Event event) {
    JsonNode metadata = Payloads.metadata(event);
    PersistentRepr repr =
        PersistentRepr.apply(
                payloads.deserialize(event.data().toByteArray(), metadata),
                event.version(),
                event.source(),
                metadata.path("adapterManifest").asText(),
                false,
                ActorRef.noSender(),
                metadata.path("writerUuid").asText())
            .withTimestamp(event.recorded().toEpochMilli());
    Option<Object> about = payloads.pekkoMetadata(metadata);
    return about.isDefined() ? repr.withMetadata(about.get()) : repr;
  }

  /** A rejected event has used up its sequence number, so a placeholder takes its version. */
  static NewEvent placeholder(PersistentRepr rejected) {
    return NewEvent.builder(rejected.persistenceId(), REJECTED).build();
  }

  /** An application's class may have the same name, but its events have metadata. */
  static boolean isPlaceholder(Event event) {
    return event.type().equals(REJECTED) && event.metadata().isEmpty();
  }

  /** Selects the events of a range of slices, and those of other slices in the same streams. */
  static Filter filter(String entityType, int minSlice, int maxSlice) {
    return new Filter(
        IntStream.rangeClosed(minSlice / SLICES_PER_STREAM, maxSlice / SLICES_PER_STREAM)
            .mapToObj(Integer::toString)
            .map(id -> FilterItem.builder().sourceType(entityType).streamId(id).build())
            .toList());
  }

  int slice(String persistenceId) {
    return persistence.sliceForPersistenceId(persistenceId);
  }

  /** As {@code PersistenceId.extractEntityType}, which classic applications do not have. */
  static String entityType(String persistenceId) {
    return persistenceId.substring(0, Math.max(0, persistenceId.indexOf('|')));
  }

  /** The class's name without its package, enclosing classes, or a Scala object's suffix. */
  private static String typeOf(Object value) {
    String name = value.getClass().getName();
    int end = name.endsWith("$") ? name.length() - 1 : name.length();
    return name.substring(Math.max(name.lastIndexOf('.'), name.lastIndexOf('$', end - 1)) + 1, end);
  }
}
