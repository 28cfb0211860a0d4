package io.varve.cli.transfer;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.Output;
import io.varve.cli.entries.Entries;
import io.varve.cli.entries.Entry;
import io.varve.client.Event;
import io.varve.client.NewEvent;
import io.varve.client.VarveClient;
import io.varve.sources.OwnSource;
import io.varve.sources.OwnType;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;

/** Imports the events of another log, with their recorded times, into an empty one. */
public final class LogCopy implements Entries {
  private final Supplier<Optional<Event>> events;
  private long count;
  private long position;

  private LogCopy(Supplier<Optional<Event>> events) {
    this.events = events;
  }

  /**
   * Copies what has not landed yet.
   *
   * @param last the position of the last event
   * @param name under which a copy that was cut goes on
   */
  public static void run(
      Supplier<Optional<Event>> events, long last, String name, VarveClient into, Output output) {
    if (into.head().position() > 0
        && into.originProgress(OriginImport.CLIENT, name).lastSequence() == 0) {
      throw CommandException.invalid("that log has events of its own; name a new one", "--as");
    }
    LogCopy copy = new LogCopy(events);
    new ImportRun(into, output, new FileProblems(name, ""), false, true)
        .append(copy, name, () -> (double) copy.position / last);
  }

  @Override
  public Optional<Entry> next() {
    return events.get().map(this::entry);
  }

  private Entry entry(Event event) {
    position = event.position();
    return new Entry(
        ++count,
        "position " + position,
        event.data().size(),
        new Entry.Content() {
          @Override
          public Optional<NewEvent> event() {
            return OwnSource.isReserved(event.source()) || OwnType.isOwn(event.type())
                ? Optional.empty()
                : Optional.of(event.toNewEvent());
          }

          @Override
          public Optional<Instant> recorded() {
            return Optional.of(event.recorded());
          }
        });
  }

  @Override
  public String noun() {
    return "records";
  }
}
