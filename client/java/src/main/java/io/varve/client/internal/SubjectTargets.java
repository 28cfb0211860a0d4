package io.varve.client.internal;

import com.google.protobuf.ByteString;
import io.varve.client.Erasures.Progress;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.Filter;
import io.varve.client.IndexStatus;
import io.varve.client.PersonalFields;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.text.Names;
import io.varve.client.internal.transport.Convert;
import io.varve.sources.TimerRecords;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;

/** Reads the events that have marked fields of some subjects into a {@link FieldErasure}. */
final class SubjectTargets {
  private static final int PROGRESS_EVENTS = 10_000;

  private final VarveClient client;
  private final PersonalFields personal;
  private final List<PersonalFields.Mark> marks;
  private final Set<String> types;
  private final Set<String> subjects;
  private final long upToPosition;
  private final FieldErasure erasure;
  private final Consumer<Progress> onProgress;

  /** Any request can record that expired events may match. */
  private final ErasureSink anySteps;

  private long head;
  private long examined;

  SubjectTargets(
      VarveClient client,
      PersonalFields personal,
      Collection<String> subjects,
      long upToPosition,
      FieldErasure erasure,
      Consumer<Progress> onProgress) {
    this.client = client;
    this.personal = personal;
    this.marks = personal.marks();
    this.types = SubjectFilter.types(marks);
    this.subjects = Set.copyOf(Names.requireAll(List.copyOf(subjects), "subject"));
    this.upToPosition = upToPosition;
    this.erasure = erasure;
    this.onProgress = onProgress;
    if (marks.isEmpty()) {
      throw new IllegalArgumentException(
          "none of the registered event types has a @Personal field");
    }
    if (subjects.isEmpty() || subjects.contains("")) {
      throw new IllegalArgumentException("name at least one subject, and no empty one");
    }
    this.anySteps = erasure.of(marks.get(0).fields());
  }

  /** Covers what was appended since the last call. Timers come first, as in a whole erasure. */
  void scan() {
    long from = head + 1;
    head = client.head().position();
    // After the head, so that the indexes' counts of unindexable events cover it.
    List<IndexStatus> indexes =
        SubjectFilter.needsIndexes(marks) ? client.indexes().list() : List.of();
    read(SubjectFilter.ofTimers(marks, subjects), from, SubjectTargets::timerEvent);
    read(SubjectFilter.ofEvents(marks, subjects, indexes), from, Optional::of);
    report(head);
  }

  private void read(Filter filter, long from, Function<Event, Optional<Event>> content) {
    ReadOptions options =
        ReadOptions.builder().filter(filter).fromPosition(from).tellMissing().build();
    try (EventStream events = client.read(options)) {
      for (Event stored : events) {
        if (stored.isMissing()) {
          anySteps.mayMatchExpired();
          continue;
        }
        if (stored.position() > upToPosition) {
          break;
        }
        content
            .apply(stored)
            .filter(event -> types.contains(event.type()))
            .flatMap(event -> personal.of(event, subjects))
            .map(erasure::of)
            .ifPresent(
                steps -> steps.add(stored.position(), stored.source(), stored.data().size()));
        if (++examined % PROGRESS_EVENTS == 0) {
          report(Math.min(head, stored.position()));
        }
      }
    }
    erasure.flush();
  }

  private static Optional<Event> timerEvent(Event record) {
    return TimerRecords.parse(ByteString.copyFrom(record.data().asByteBuffer()))
        .map(timer -> Convert.newEvent(TimerRecords.fired(timer)))
        .map(event -> event.recordedAt(record.position(), record.version(), record.recorded()));
  }

  private void report(long position) {
    onProgress.accept(new Progress(examined, erasure.changed(), position, head));
  }
}
