package io.varve.pekko;

import com.typesafe.config.Config;
import io.varve.client.ErasureNotice;
import io.varve.client.Event;
import io.varve.client.FieldErasureNotice;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.EventAdapters;
import org.apache.pekko.persistence.query.EventEnvelope;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/** Turns the log's events into what queries deliver, through the journal's event adapters. */
final class Envelopes {
  static final String NOTICES = "erasure-notices";
  static final String FIELD_NOTICES = "field-erasure-notices";

  private final ActorSystem system;
  private final String pluginId;
  private final JournalEvents mapping;
  private final EventAdapters adapters;
  private final boolean deliversNotices;
  private final boolean deliversFieldNotices;

  /** The settings that a warning has named. */
  private final Set<String> warned = ConcurrentHashMap.newKeySet();

  Envelopes(ActorSystem system, Config config, String pluginId, JournalEvents mapping) {
    this.system = system;
    this.pluginId = pluginId;
    this.mapping = mapping;
    adapters = Persistence.get(system).adaptersFor(Settings.journalOf(pluginId));
    deliversNotices = config.getBoolean(NOTICES);
    // An application may have written its block without the defaults.
    deliversFieldNotices = config.hasPath(FIELD_NOTICES) && config.getBoolean(FIELD_NOTICES);
  }

  /** Returns an event's envelopes, without those that the query's first offset covers. */
  List<EventEnvelope> of(Event event, VarveOffset start) {
    Optional<ErasureNotice> notice = ErasureNotice.of(event);
    if (notice.isPresent()) {
      return deliversNotices
          ? wrap(event, start, List.of(notice.get()), Option.empty())
          : skip(event, "Events", NOTICES);
    }
    Optional<FieldErasureNotice> ofFields = FieldErasureNotice.of(event);
    if (ofFields.isPresent()) {
      return deliversFieldNotices
          ? wrap(event, start, List.of(ofFields.get()), Option.empty())
          : skip(event, "Fields", FIELD_NOTICES);
    }
    if (event.isErased() || JournalEvents.isPlaceholder(event)) {
      return List.of();
    }
    PersistentRepr repr = mapping.decode(event);
    var adapted =
        adapters.get(repr.payload().getClass()).fromJournal(repr.payload(), repr.manifest());
    return wrap(event, start, CollectionConverters.asJava(adapted.events()), repr.metadata());
  }

  private List<EventEnvelope> skip(Event notice, String what, String setting) {
    if (warned.add(setting)) {
      system
          .log()
          .warning(
              "{} of '{}' were erased, and read models may still have their data. Turn on {}.{} to handle this and further erasures",
              what,
              notice.source(),
              pluginId,
              setting);
    }
    return List.of();
  }

  private static List<EventEnvelope> wrap(
      Event event, VarveOffset start, List<?> values, Option<Object> metadata) {
    List<EventEnvelope> envelopes = new ArrayList<>();
    int delivered = event.position() == start.position() + 1 ? start.delivered : 0;
    for (int count = delivered + 1; count <= values.size(); count++) {
      VarveOffset offset =
          count == values.size()
              ? new VarveOffset(start.logIdentity(), event.position())
              : new VarveOffset(start.logIdentity(), event.position() - 1, count);
      envelopes.add(
          new EventEnvelope(
              offset,
              event.source(),
              event.version(),
              values.get(count - 1),
              JournalEvents.timestamp(event),
              metadata));
    }
    return envelopes;
  }

  /** Converts an envelope to the kind that queries by slices deliver. */
  @SuppressWarnings("unchecked") // Pekko's API lets the caller name the events' type.
  <E> org.apache.pekko.persistence.query.typed.EventEnvelope<E> typed(EventEnvelope envelope) {
    return new org.apache.pekko.persistence.query.typed.EventEnvelope<>(
        envelope.offset(),
        envelope.persistenceId(),
        envelope.sequenceNr(),
        Option.apply((E) envelope.event()),
        envelope.timestamp(),
        envelope.eventMetadata(),
        JournalEvents.entityType(envelope.persistenceId()),
        mapping.slice(envelope.persistenceId()));
  }
}
