package io.varve.pekko;

import io.varve.client.EventStream;
import io.varve.client.Paged;
import io.varve.client.ReadOptions;
import io.varve.client.SourceState;
import io.varve.client.VarveClient;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.journal.Tagged;
import org.apache.pekko.persistence.query.Offset;

/**
 * One run of {@link CopyJournal}. Tagged events are appended first, in their order, each after the
 * earlier events of its entity. Then each entity gets the rest. Every step can be repeated.
 */
final class JournalCopy {
  private static final System.Logger LOG = System.getLogger(CopyJournal.class.getName());
  private static final int THREADS = 16;
  private static final String NO_SNAPSHOT_STORE = "pekko.persistence.no-snapshot-store";

  /** Each of the merged tags has an open query, with its buffer. */
  private static final int MAX_TAGS = 1_000;

  private final CopySettings settings;
  private final BiFunction<String, Object, Set<String>> tagger;
  private final OtherJournal other;
  private final Store store;
  private final VarveClient log;
  private final JournalEvents mapping;
  private final CopyCheck check;

  JournalCopy(
      ActorSystem system,
      CopySettings settings,
      Store store,
      BiFunction<String, Object, Set<String>> tagger) {
    this.settings = settings;
    this.tagger = tagger;
    this.store = store;
    log = store.log;
    other = new OtherJournal(system, settings);
    mapping = new JournalEvents(system);
    check = new CopyCheck(system, other, store);
  }

  CopyJournal.Result run() {
    Optional<CopyRecord> earlier = CopyRecord.read(store).join();
    if (earlier.isEmpty()) {
      begin();
    }
    Set<String> ids = other.persistenceIds();
    ids.forEach(JournalEvents::requireValid);
    List<String> tags = settings.tags().orElseGet(() -> discoverTags(ids));
    if (tags.size() > MAX_TAGS) {
      throw new IllegalArgumentException(
          "copy.tags-file lists %d tags; the limit is %d. List those whose order matters, and pass a tagger for all"
              .formatted(tags.size(), MAX_TAGS));
    }
    // The service may already use a finished copy, so that is only checked.
    Optional<Long> finished = earlier.flatMap(CopyRecord::position);
    if (finished.isEmpty()) {
      requireSnapshotsIfDeleted(ids);
      progress("Copying the events of " + tags.size() + " tags");
      copyTags(tags, ids);
      progress("Copying " + ids.size() + " entities");
      forEach(ids, this::copyEntity);
    }
    progress("Verifying the copy");
    LongAdder events = new LongAdder();
    forEach(ids, id -> events.add(check.entity(id)));
    forEach(tags, check::tag);
    long position =
        finished.orElseGet(() -> log.append(CopyRecord.finished(tags)).orThrow().lastPosition());
    return new CopyJournal.Result(
        ids.size(), events.sum(), new VarveOffset(log.head().logIdentity(), position));
  }

  private void begin() {
    for (VarveClient target : List.of(log, store.snapshots.log)) {
      try (Paged<SourceState> sources = target.listSources("")) {
        if (sources.stream().map(SourceState::source).anyMatch(JournalEvents::isEntity)) {
          throw new IllegalStateException(
              "the log '%s' is not empty. Copy into two new logs".formatted(target.logName()));
        }
      }
    }
    // Fails now if the token lacks the right that the end of the copy needs.
    log.rules().list();
    log.append(CopyRecord.started()).orThrow();
  }

  /** A snapshot store that is connected to the wrong database only looks empty. */
  private void requireSnapshotsIfDeleted(Set<String> ids) {
    if (settings.snapshotStore().equals(NO_SNAPSHOT_STORE)) {
      return;
    }
    AtomicBoolean hasSnapshots = new AtomicBoolean();
    AtomicReference<String> withDeletions = new AtomicReference<>();
    forEach(
        ids,
        id -> {
          if (!hasSnapshots.get()) {
            OtherJournal.Recovered entity = other.recover(id);
            if (entity.snapshot().isPresent()) {
              hasSnapshots.set(true);
            } else if (deletedUpTo(id, entity) > 0) {
              withDeletions.set(id);
            }
          }
        });
    if (!hasSnapshots.get() && withDeletions.get() != null) {
      throw new IllegalStateException(
          "'%s' has deleted events, but %s has no snapshot of any entity. Check its connection. If the service uses no snapshots, set copy.snapshot-store = %s"
              .formatted(withDeletions.get(), settings.snapshotStore(), NO_SNAPSHOT_STORE));
    }
  }

  private long deletedUpTo(String id, OtherJournal.Recovered entity) {
    try (Stream<OtherJournal.Entry> events = other.events(id, 1, Long.MAX_VALUE)) {
      return events
          .findFirst()
          .map(first -> first.sequenceNr() - 1)
          .orElse(entity.highestSequenceNr());
    }
  }

  private List<String> discoverTags(Set<String> ids) {
    if (!other.hasTags()) {
      return List.of();
    }
    Set<String> tags = ConcurrentHashMap.newKeySet();
    forEach(
        ids,
        id -> {
          try (Stream<OtherJournal.Entry> events = other.events(id, 1, Long.MAX_VALUE)) {
            events.forEach(entry -> tags.addAll(tagger.apply(id, entry.event().payload())));
          }
          if (tags.size() > MAX_TAGS) {
            throw new IllegalArgumentException(
                "the tagger gives over "
                    + MAX_TAGS
                    + " tags. List those whose order matters in copy.tags-file");
          }
        });
    return tags.stream().sorted().toList();
  }

  private void copyTags(List<String> tags, Set<String> ids) {
    CopyWriter writer = new CopyWriter(log);
    TagMerge.forEach(
        other,
        tags,
        (entry, ofEvent) -> {
          ids.add(entry.persistenceId());
          copyUpTo(writer, entry.persistenceId(), entry.sequenceNr() - 1);
          add(writer, entry.event(), ofEvent, Optional.of(entry.offset()));
        });
    writer.flush();
  }

  private void copyUpTo(CopyWriter writer, String id, long sequenceNr) {
    long version = writer.version(id);
    if (version < sequenceNr) {
      try (Stream<OtherJournal.Entry> events = other.events(id, version + 1, sequenceNr)) {
        events.forEachOrdered(entry -> add(writer, entry.event(), Set.of(), Optional.empty()));
      }
    }
  }

  private void add(
      CopyWriter writer, PersistentRepr event, Set<String> knownTags, Optional<Offset> offset) {
    Set<String> tags = new TreeSet<>(knownTags);
    tags.addAll(tagger.apply(event.persistenceId(), event.payload()));
    writer.add(
        mapping.encodeCopy(event.withPayload(new Tagged(event.payload(), tags)), offset),
        event.sequenceNr());
  }

  private void copyEntity(String id) {
    OtherJournal.Recovered entity = other.recover(id);
    CopyWriter writer = new CopyWriter(log);
    copyUpTo(writer, id, entity.highestSequenceNr());
    long copied = writer.version(id);
    if (copied < entity.highestSequenceNr() && other.newestReplayed(id) > copied) {
      throw new IllegalStateException(
          "%s has events after sequence number %d, but %s does not return them. Connect both to the same database, and not to a replica"
              .formatted(settings.journal(), copied, settings.query()));
    }
    writer.fillUpTo(id, entity.highestSequenceNr());
    writer.flush();
    if (entity.snapshot().isPresent()
        && store.snapshots.find(id, SnapshotSelectionCriteria.latest()).join().isEmpty()) {
      store
          .saveSnapshot(entity.snapshot().get().metadata(), entity.snapshot().get().snapshot())
          .join();
    }
    long deleted = deletedUpTo(id, entity);
    if (deleted > 0) {
      store.deleteEvents(id, deleted).join();
      trimPlaceholders(id, deleted);
    }
  }

  /**
   * Some plugins' tags keep deleted events. Those stay, for projections that have not reached them.
   */
  private void trimPlaceholders(String id, long deleted) {
    long upTo;
    try (EventStream events = log.read(ReadOptions.builder().source(id).tellMissing().build())) {
      upTo =
          events.stream()
              .filter(event -> !event.isMissing() && !JournalEvents.isPlaceholder(event))
              .findFirst()
              .map(first -> first.version() - 1)
              .orElse(deleted);
    }
    if (upTo > 0) {
      log.rules().trim(id, upTo);
    }
  }

  /** Works on several entities or tags at once, until the first failure. */
  private static void forEach(Collection<String> names, Consumer<String> work) {
    Queue<String> left = new ConcurrentLinkedQueue<>(names);
    Runnable worker =
        () -> {
          for (String name = left.poll(); name != null; name = left.poll()) {
            try {
              work.accept(name);
            } catch (RuntimeException e) {
              left.clear();
              throw new IllegalStateException(
                  "at '" + name + "': " + Futures.explain(e).getMessage(), e);
            }
          }
        };
    CompletableFuture.allOf(
            IntStream.range(0, THREADS)
                .mapToObj(i ->
                    CompletableFuture.runAsync(
                        worker, task -> new Thread(task, "varve-copy-" + i).start()))
                .toArray(CompletableFuture<?>[]::new))
        .join();
  }

  private static void progress(String step) {
    LOG.log(System.Logger.Level.INFO, step);
  }
}
