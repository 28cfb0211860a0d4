package io.varve.cli.transfer;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.Output;
import io.varve.cli.transfer.formats.Entries;
import io.varve.cli.transfer.formats.Entry;
import io.varve.client.Event;
import io.varve.client.EventStream;
import io.varve.client.NewEvent;
import io.varve.client.ReadOptions;
import io.varve.client.VarveClient;
import io.varve.client.internal.transport.Convert;
import io.varve.sources.Origins;
import io.varve.sources.SystemSource;
import io.varve.sources.SystemType;
import io.varve.statemachine.EventCursor;
import io.varve.statemachine.LogReader;
import io.varve.statemachine.StoredEvent;
import io.varve.statemachine.store.column.AppendRow;
import io.varve.statemachine.store.restore.RestoreCut;
import java.time.Instant;
import java.util.HexFormat;
import java.util.Optional;

/**
 * Imports the application's events of a stored log, with their recorded times, into an empty log.
 */
public final class LogCopy {
  private final LogReader log;
  private final RestoreCut appends;
  private final long last;

  /** The origin under which an interrupted copy continues. */
  private final String buffer;

  /** A copy of the events up to the position {@code last}. */
  public LogCopy(LogReader log, RestoreCut appends, long last) {
    this.log = log;
    this.appends = appends;
    this.last = last;
    this.buffer = "restore-" + HexFormat.of().formatHex(log.logIdentity().toByteArray());
  }

  /** Copies what has not committed yet. */
  public ImportResult into(VarveClient copy, Output output) {
    long committed = copy.originProgress(Origins.IMPORT_CLIENT, buffer).lastSequence();
    if (committed == 0 && copy.head().position() > 0) {
      throw CommandException.invalid("that log already has other events; name a new one", "--as");
    }
    if (countEqual(copy) < committed) {
      throw CommandException.invalid(
          "that log holds an earlier copy that differs from this one: events were erased or have"
              + " expired since, or that copy is longer. Drop it, and name a new one",
          "--as");
    }
    try (Events events = new Events()) {
      return new ImportRun(copy, output, new FileProblems(buffer, ""), false, true)
          .asCopy()
          .append(events, buffer, () -> (double) events.position / last)
          .plus(events.skipped.report());
    }
  }

  /** Counts the previously copied events that match this copy, up to the first mismatch. */
  private long countEqual(VarveClient copy) {
    long equal = 0;
    try (Events expected = new Events();
        EventStream found = copy.read(ReadOptions.builder().tellMissing().build())) {
      for (Event event : found) {
        if (event.bufferId().equals(buffer)) {
          if (!expected
              .next()
              .flatMap(entry -> entry.content().event())
              .equals(Optional.of(event.toNewEvent()))) {
            break;
          }
          equal++;
        }
      }
    }
    return equal;
  }

  private record Copied(Optional<NewEvent> event, Optional<Instant> recorded, long append)
      implements Entry.Content {}

  private final class Events implements Entries, AutoCloseable {
    private final EventCursor cursor = log.log(1, LogReader.Direction.FORWARD);
    private final Skipped skipped = new Skipped();
    private Optional<AppendRow> append = Optional.empty();
    private long count;
    private long position;

    @Override
    public Optional<Entry> next() {
      while (position < last) {
        Optional<StoredEvent> next = cursor.next().filter(event -> event.position() <= last);
        if (next.isEmpty() || next.get().position() > position + 1) {
          skipped.add(Skipped.Reason.GAPS);
        }
        position = next.map(StoredEvent::position).orElse(last);
        if (next.isPresent()) {
          StoredEvent event = next.get();
          if (!SystemSource.isReserved(event.source()) && !SystemType.isSystem(event.type())) {
            return Optional.of(entry(Convert.event(event.toMessage())));
          }
          skipped.addSystemEvent(event.source(), event.type());
        }
      }
      return Optional.empty();
    }

    private Entry entry(Event event) {
      append =
          append.filter(row -> position <= row.lastPosition()).or(() -> appends.appendAt(position));
      return new Entry(
          ++count,
          "position " + position,
          event.data().size(),
          new Copied(
              Optional.of(event.toNewEvent()),
              Optional.of(event.recorded()),
              append.map(AppendRow::firstPosition).orElse(0L)));
    }

    @Override
    public String noun() {
      return "records";
    }

    @Override
    public void close() {
      cursor.close();
    }
  }
}
