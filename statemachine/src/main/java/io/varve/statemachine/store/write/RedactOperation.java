package io.varve.statemachine.store.write;

import com.google.protobuf.ByteString;
import io.varve.proto.replicated.v1.Erase;
import io.varve.proto.v1.NewEvent;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.FieldIndexes;
import io.varve.statemachine.Notice;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.Stub;
import io.varve.statemachine.fields.Redaction;
import io.varve.statemachine.store.codec.ChainHasher;
import io.varve.statemachine.store.codec.EncodedEvents;
import io.varve.statemachine.store.column.Label;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Applies an {@link Erase} of fields. The entry changes nothing else, except to add its record. */
public final class RedactOperation {
  private final StagedLog staged;
  private final Erase erase;
  private final Redaction redaction;
  private final ErasureTally tally;
  private final DerivedRows derived;
  private final ChainHasher hashing = new ChainHasher();

  /**
   * The changed events, waiting for the positions of their notices. The leader bounds their size.
   */
  private final Map<String, List<StoredEvent>> bySource = new LinkedHashMap<>();

  private RedactOperation(StagedLog staged, Erase erase) {
    this.staged = staged;
    this.erase = erase;
    this.redaction = new Redaction(erase.getFields());
    this.tally = new ErasureTally(staged, erase);
    this.derived = new DerivedRows(staged, (index, event) -> {});
  }

  /** Returns what a field erasure makes of an event that has no system type. */
  public static Redaction.Result redact(
      StoredEvent event, Redaction redaction, FieldIndexes indexes) throws Redaction.Refusal {
    Redaction.Result result = redaction.apply(event.parts());
    if (result.matched().isEmpty()) {
      return result;
    }
    if (SystemSource.isReserved(event.source())) {
      throw Redaction.Refusal.ofEvent("it is an intent, a verdict or a share");
    }
    StoredEvent after =
        StoredEvent.of(
            event.redacted(result.parts(), event.salt(), new Stub(0, 0, 0, ByteString.EMPTY)));
    // A list cannot take a position in its middle.
    if (!Label.allOf(event, indexes).containsAll(Label.allOf(after, indexes))) {
      throw Redaction.Refusal.ofEvent("it has more values than a field index can list");
    }
    return result;
  }

  /**
   * Rewrites the command's events, and appends their notices.
   *
   * @param record appends the command's record, possibly to another log
   */
  public static void apply(StagedLog log, Erase erase, EncodedEvents encoded, Runnable record) {
    RedactOperation redacting = new RedactOperation(log, erase);
    redacting.tally.forEachEvent(redacting::take);
    redacting.bySource.forEach((source, events) -> redacting.replace(source, events, encoded));
    redacting.tally.stage();
    record.run();
    redacting.derived.remove();
  }

  private void take(StoredEvent event) {
    if (erase.getAgain()) {
      if (event.isRedacted()) {
        keep(event);
      }
    } else if (!SystemType.isSystem(event.type())) {
      try {
        Redaction.Result result = redact(event, redaction, staged.indexes());
        if (!result.matched().isEmpty()) {
          tally.take(event).ifPresent(proof -> change(event, result.parts(), proof));
        }
      } catch (Redaction.Refusal sinceTheLeadersCheck) {
        // The caller's next pass finds the event again, and gets the reason.
      }
    }
  }

  private void change(StoredEvent event, Redaction.Parts parts, ByteString proof) {
    // With the old salt, the proof would confirm a guess of the erased values.
    ByteString salt = staged.salt(event.position());
    StoredEvent after = StoredEvent.of(event.redacted(parts, salt, new Stub(0, 0, 0, proof)));
    derived.change(event, after);
    keep(after);
  }

  private void keep(StoredEvent event) {
    bySource.computeIfAbsent(event.source(), any -> new ArrayList<>()).add(event);
  }

  private void replace(String source, List<StoredEvent> events, EncodedEvents encoded) {
    List<Notice.Redacted> listed =
        events.stream()
            .map(one -> new Notice.Redacted(one.version(), one.position(), hashing.digest(one)))
            .toList();
    NewEvent notice =
        Notice.ofFields(source, listed, erase.getFields(), erase.getReason(), erase.getBy());
    long position = staged.appendOwn(notice, encoded, erase.getStamped().getRecordedMicros());
    for (StoredEvent one : events) {
      byte[] record = one.redacted(one.parts(), one.salt(), Stub.of(one).withNotice(position));
      staged.columns().events().put(staged.batch(), one.position(), record.length).write(record);
    }
    staged.columns().meta().putFieldsErased(staged.batch());
  }
}
