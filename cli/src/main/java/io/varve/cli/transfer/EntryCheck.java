package io.varve.cli.transfer;

import io.varve.cli.transfer.formats.Entry;
import io.varve.cli.transfer.formats.EntryException;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.client.internal.transport.Convert;
import io.varve.proto.v1.Append;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.validation.AppendLimits;
import io.varve.statemachine.validation.AppendValidator;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;

/** Validates entries, for both imports and dry runs. Not thread-safe. */
final class EntryCheck {

  /** No node configuration accepts a larger append. */
  private static final int MAX_BYTES = 4 << 20;

  /**
   * A validated entry.
   *
   * @param event empty = a void, which only uses up a sequence number
   * @param recorded the original recorded time, if it is kept
   */
  record Checked(Optional<NewEvent> event, Optional<Instant> recorded) {
    static final Checked NOTHING = new Checked(Optional.empty(), Optional.empty());
  }

  private final String log;
  private final boolean voidInvalid;
  private final boolean keepRecorded;
  private final Optional<AppendValidator> validator;
  private final Skipped skipped = new Skipped();
  private Predicate<NewEvent> readmits = event -> false;
  private Instant newest = Instant.MIN;
  private boolean looksForRecorded;
  private boolean dropsRecorded;

  /** Checks {@code limits} locally if present; otherwise the nodes check theirs. */
  EntryCheck(String log, boolean voidInvalid, boolean keepRecorded, Optional<AppendLimits> limits) {
    this.log = log;
    this.voidInvalid = voidInvalid;
    this.keepRecorded = keepRecorded;
    this.looksForRecorded = !keepRecorded;
    this.validator = limits.map(AppendValidator::new);
  }

  /** Skips the records that would undo a revocation in the client's cluster. */
  EntryCheck keepingRevocations(VarveClient client) {
    readmits = RevokedClients.readmits(client);
    return this;
  }

  /**
   * Reads the next entry.
   *
   * @throws EntryException if the import must stop
   */
  Checked read(Entry entry) {
    Checked checked;
    try {
      checked = valid(entry);
    } catch (EntryException e) {
      if (voidInvalid && !e.isAmbiguous()) {
        skipped.addInvalid(entry.place(), String.valueOf(e.getMessage()));
        return Checked.NOTHING;
      }
      throw e;
    }
    if (looksForRecorded && checked.event().isPresent()) {
      Optional<Instant> recorded = recordedTime(entry);
      dropsRecorded = recorded.isPresent() && !recorded.equals(checked.event().get().occurred());
      // Reading the time parses the entry again, which a file without times must not pay for.
      looksForRecorded = recorded.isPresent() && !dropsRecorded;
    }
    if (validator.isPresent() && checked.recorded().isPresent()) {
      if (checked.recorded().get().isBefore(newest)) {
        throw new EntryException(
            "it was recorded at "
                + checked.recorded().get()
                + ", before the previous event: --keep-recorded needs non-decreasing times");
      }
      newest = checked.recorded().get();
    }
    return checked;
  }

  private static Optional<Instant> recordedTime(Entry entry) {
    try {
      return entry.content().recorded();
    } catch (EntryException notATime) {
      return Optional.empty();
    }
  }

  /** Counts an entry that passed this check, but that the log rejected. */
  void rejected(String place, String why) {
    skipped.addInvalid(place, why);
  }

  /** Reports what the entries read so far lose. */
  ImportResult losses() {
    return dropsRecorded
        ? skipped
            .report()
            .plus(
                new ImportResult(
                    out -> out.writeBooleanProperty("recordedIgnored", true),
                    "\nThe file's recorded times are replaced by the time of the import. To keep them, import into a new log with --keep-recorded."))
        : skipped.report();
  }

  private Checked valid(Entry entry) {
    Optional<NewEvent> event = entry.content().event();
    if (event.isEmpty()) {
      skipped.add(Skipped.Reason.OTHER);
      return Checked.NOTHING;
    }
    // Skip the original cluster's system records, and its markers for erased or expired events.
    if (!SystemSource.isImportedInto(log, event.get().source())
        || SystemType.isSystem(event.get().type())) {
      skipped.addSystemEvent(event.get().source(), event.get().type());
      return Checked.NOTHING;
    }
    if (readmits.test(event.get())) {
      skipped.add(Skipped.Reason.REVOKED);
      return Checked.NOTHING;
    }
    io.varve.proto.v1.NewEvent sent = encode(event.get());
    if (validator.isPresent()) {
      validator
          .get()
          .check(Append.newBuilder().addEvents(sent).build())
          .ifPresent(refused -> {
            throw new EntryException(refused.message().replace("append.events[0].", ""));
          });
    }
    Optional<Instant> recorded = keepRecorded ? entry.content().recorded() : Optional.empty();
    if (keepRecorded && recorded.isEmpty()) {
      throw new EntryException("it has no recorded time, which --keep-recorded needs");
    }
    return new Checked(event, recorded);
  }

  private static io.varve.proto.v1.NewEvent encode(NewEvent event) {
    if (event.data().size() > MAX_BYTES) {
      throw new EntryException(
          "its payload is larger than any log accepts (" + MAX_BYTES + " bytes)");
    }
    io.varve.proto.v1.NewEvent encoded;
    try {
      encoded = Convert.event(event);
    } catch (IllegalArgumentException invalidName) {
      throw new EntryException("its " + invalidName.getMessage());
    }
    if (encoded.getSerializedSize() > MAX_BYTES) {
      throw new EntryException("it is larger than any log accepts (" + MAX_BYTES + " bytes)");
    }
    return encoded;
  }
}
