package io.varve.pekko;

import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.ReadOptions;
import java.util.Iterator;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import scala.Option;

/** Compares a copy with the other journal, by reading both again. Its calls block. Thread-safe. */
final class CopyCheck {
  private final OtherJournal other;
  private final Store store;
  private final JournalEvents mapping;
  private final Payloads payloads;

  CopyCheck(ActorSystem system, OtherJournal other, Store store) {
    this.other = other;
    this.store = store;
    mapping = new JournalEvents(system);
    payloads = new Payloads(system);
  }

  /** Checks what an entity would recover from, and returns the number of its events. */
  long entity(String id) {
    OtherJournal.Recovered expected = other.recover(id);
    long version = store.log.version(id);
    require(
        version == expected.highestSequenceNr(),
        () ->
            "'%s' is at sequence number %d there, and at %d here"
                .formatted(id, expected.highestSequenceNr(), version));
    Optional<SelectedSnapshot> snapshot =
        store.loadSnapshot(id, SnapshotSelectionCriteria.latest()).join();
    require(
        snapshot.isPresent() == expected.snapshot().isPresent()
            && (snapshot.isEmpty() || isSame(snapshot.get(), expected.snapshot().get())),
        () -> "'" + id + "' has another snapshot");

    long count = 0;
    try (Stream<OtherJournal.Entry> there = other.events(id, 1, Long.MAX_VALUE);
        EventStream here =
            store.log.read(Pages.after(id, store.deletedEvents(id).join().deleted()).build())) {
      Iterator<Event> copies =
          here.stream().filter(event -> !JournalEvents.isPlaceholder(event)).iterator();
      for (Iterator<OtherJournal.Entry> events = there.iterator(); events.hasNext(); count++) {
        PersistentRepr event = events.next().event();
        require(
            copies.hasNext() && isSame(mapping.decode(copies.next()), event),
            () -> "event %d of '%s' differs".formatted(event.sequenceNr(), id));
      }
      require(!copies.hasNext(), () -> "'" + id + "' has more events here");
    }
    return count;
  }

  /**
   * Checks that a tag has the other journal's events, in their order. A tagger may have added more.
   */
  void tag(String tag) {
    try (Stream<OtherJournal.Entry> there = other.eventsByTag(tag);
        EventStream here =
            store.log.read(ReadOptions.builder().filter(Filter.tags(tag)).tellMissing().build())) {
      Iterator<Event> copies = here.iterator();
      there.forEachOrdered(event ->
          require(
              advanceTo(copies, event),
              () ->
                  "event %d of '%s' lacks the tag %s, or is out of order"
                      .formatted(event.sequenceNr(), event.persistenceId(), tag)));
    }
  }

  private static boolean advanceTo(Iterator<Event> copies, OtherJournal.Entry event) {
    while (copies.hasNext()) {
      Event copy = copies.next();
      if (copy.source().equals(event.persistenceId()) && copy.version() == event.sequenceNr()) {
        return true;
      }
    }
    return false;
  }

  private boolean isSame(PersistentRepr copy, PersistentRepr event) {
    return copy.sequenceNr() == event.sequenceNr()
        && copy.timestamp() == event.timestamp()
        && copy.manifest().equals(event.manifest())
        && isSame(copy.payload(), copy.metadata(), event.payload(), event.metadata());
  }

  private boolean isSame(SelectedSnapshot copy, SelectedSnapshot snapshot) {
    return copy.metadata().sequenceNr() == snapshot.metadata().sequenceNr()
        && isSame(
            copy.snapshot(),
            copy.metadata().metadata(),
            snapshot.snapshot(),
            snapshot.metadata().metadata());
  }

  /** A class may lack {@code equals}, and a serializer may write a set in any order. */
  private boolean isSame(
      Object copy, Option<Object> aboutCopy, Object value, Option<Object> about) {
    return (copy.equals(value) && aboutCopy.equals(about))
        || payloads.serialize(copy, aboutCopy).equals(payloads.serialize(value, about));
  }

  private static void require(boolean isSame, Supplier<String> difference) {
    if (!isSame) {
      throw new IllegalStateException(
          "the copy differs from the other journal: %s. If the service has written to either of them, stop it, and copy into two new logs"
              .formatted(difference.get()));
    }
  }
}
