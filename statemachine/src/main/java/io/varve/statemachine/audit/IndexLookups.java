package io.varve.statemachine.audit;

import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.store.StoreContents;
import io.varve.statemachine.store.StoreContents.EventRow;
import io.varve.statemachine.store.StoreContents.LatestRow;
import io.varve.statemachine.store.StoreContents.PostingRow;
import io.varve.statemachine.store.StoreContents.SequenceRow;
import io.varve.statemachine.store.StoreContents.VersionRow;
import io.varve.statemachine.store.column.Label;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Predicate;

/** Names what is wrong with one event or index entry, by looking up its counterparts. */
final class IndexLookups {
  private final StoreContents contents;
  private final Numbering numbering;
  private final FieldIndexes indexes;
  private final AuditProblems problems;

  /** Whether a key may lack its row, because its newest event is gone. */
  private final boolean keysMayBeGone;

  IndexLookups(
      StoreContents contents,
      Numbering numbering,
      FieldIndexes indexes,
      AuditProblems problems,
      boolean keysMayBeGone) {
    this.contents = contents;
    this.numbering = numbering;
    this.indexes = indexes;
    this.problems = problems;
    this.keysMayBeGone = keysMayBeGone;
  }

  void audit(VersionRow row) {
    String at = "by_source " + row.source() + ", ";
    if (!holds(
        row.position(),
        event ->
            event.version() == row.version() && numbering.of(event.source()) == row.source())) {
      problems.add(
          at + row.version() + ": no event at " + row.position() + " has this source and version");
    }
  }

  void audit(PostingRow row) {
    if (!holds(
        row.position(),
        event ->
            Label.allOf(event, indexes).stream()
                .anyMatch(label -> numbering.of(label) == row.label()))) {
      problems.add("labels " + row.label() + ", " + row.position() + ": no event has this label");
    }
  }

  void audit(LatestRow row) {
    if (!holds(
        row.position(),
        event -> event.key().equals(row.key()) && numbering.of(event.source()) == row.source())) {
      problems.add(
          String.format(
              Locale.ROOT,
              "latest %d, \"%s\": no event at %d has this source and key",
              row.source(),
              row.key(),
              row.position()));
    }
  }

  void audit(SequenceRow row) {
    String at = "by_origin " + row.origin() + ", ";
    if (row.position() != 0
        && !holds(
            row.position(),
            event ->
                event.isErased()
                    ? Stub.of(event).sequence() == row.sequence()
                        && Stub.of(event).origin() == row.origin()
                    : event.clientSequence() == row.sequence()
                        && numbering.originOf(event) == row.origin())) {
      problems.add(
          at + row.sequence() + ": no event at " + row.position() + " has this origin and number");
    }
  }

  void audit(EventRow row) {
    long position = row.position();
    StoredEvent event = row.event();
    long source = numbering.of(event.source());
    if (source == 0) {
      problems.add("sources \"" + event.source() + "\": missing, used by the event at " + position);
    } else {
      audit(position, event, source);
    }
    for (Label label : Label.allOf(event, indexes)) {
      audit(position, label);
    }
    if (event.clientSequence() != 0) {
      auditOrigin(position, event);
    }
  }

  private void auditOrigin(long position, StoredEvent event) {
    long origin = numbering.originOf(event);
    if (origin == 0) {
      problems.add(
          String.format(
              Locale.ROOT,
              "origins \"%s\", \"%s\": missing, used by the event at %d",
              event.clientId(),
              event.bufferId(),
              position));
      return;
    }
    Optional<Long> kept = contents.sequence(origin, event.clientSequence());
    if (!kept.equals(Optional.of(position))) {
      problems.add(
          String.format(
              Locale.ROOT,
              "by_origin %d, %d: %s, the event is at %d",
              origin,
              event.clientSequence(),
              kept.map(at -> "names position " + at).orElse("missing"),
              position));
    }
  }

  private void audit(long position, StoredEvent event, long source) {
    long listed = contents.position(source, event.version());
    if (listed != position) {
      problems.add(
          String.format(
              Locale.ROOT,
              "by_source %d, %d: %s, the event is at %d",
              source,
              event.version(),
              found(listed),
              position));
    }
    if (!event.key().isEmpty()) {
      long latest = contents.latest(source, event.key());
      if (latest < position && !(latest == 0 && keysMayBeGone)) {
        problems.add(
            String.format(
                Locale.ROOT,
                "latest %d, \"%s\": %s, an event with that key is at %d",
                source,
                event.key(),
                found(latest),
                position));
      }
    }
  }

  private void audit(long position, Label label) {
    long number = numbering.of(label);
    if (number == 0) {
      problems.add(
          String.format(
              Locale.ROOT,
              "names %s \"%s\": missing, used by the event at %d",
              label.kind(),
              label.value(),
              position));
    } else if (!contents.isListed(number, position)) {
      problems.add(
          String.format(
              Locale.ROOT,
              "labels %d, %d: missing, the event there has %s \"%s\"",
              number,
              position,
              label.kind(),
              label.value()));
    }
  }

  private static String found(long position) {
    return position == 0 ? "missing" : "names position " + position;
  }

  private boolean holds(long position, Predicate<StoredEvent> wanted) {
    Optional<EventRow> row = contents.event(position);
    return row.map(EventRow::event).filter(wanted).isPresent();
  }
}
