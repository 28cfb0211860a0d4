package io.varve.cli.transfer;

import io.varve.cli.command.CommandException;
import io.varve.cli.command.FileProblems;
import io.varve.cli.command.Output;
import io.varve.cli.transfer.formats.Entries;
import io.varve.cli.transfer.formats.Entry;
import io.varve.cli.transfer.formats.EntryException;
import io.varve.client.NewEvent;
import io.varve.client.internal.json.EventJson;
import java.io.IOException;
import java.util.Locale;
import java.util.Optional;

/** Shows what an import would append. */
final class ImportPreview {

  /** Number of events to print. */
  private static final int SHOWN = 10;

  private final Output output;
  private final FileProblems problems;
  private final EntryCheck check;

  ImportPreview(Output output, FileProblems problems, EntryCheck check) {
    this.output = output;
    this.problems = problems;
    this.check = check;
  }

  /**
   * Validates all entries and prints the first events.
   *
   * @throws CommandException if an entry is invalid or unreadable
   */
  ImportResult show(Entries entries) {
    long count = 0;
    long events = 0;
    try {
      for (Optional<Entry> entry = entries.next(); entry.isPresent(); entry = entries.next()) {
        count++;
        Optional<NewEvent> event = read(entry.get());
        if (event.isPresent() && events++ < SHOWN) {
          output.line(EventJson.writeExactly(event.get()));
        }
      }
    } catch (IOException e) {
      throw problems.unreadable(e);
    }
    long all = count;
    long found = events;
    return new ImportResult(
            out -> {
              out.writeStringProperty("outcome", "dry-run");
              out.writeNumberProperty("lines", all);
              out.writeNumberProperty("events", found);
              out.writeNumberProperty("voids", all - found);
            },
            String.format(
                Locale.ROOT,
                "a dry run: %,d %s with %,d events; nothing was appended",
                all,
                entries.noun(),
                found))
        .plus(check.losses());
  }

  private Optional<NewEvent> read(Entry entry) {
    try {
      return check.read(entry).event();
    } catch (EntryException e) {
      throw problems.invalid(entry.place() + ": " + e.getMessage());
    }
  }
}
