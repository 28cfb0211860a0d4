package io.varve.cli.transfer;

import io.varve.cli.transfer.formats.Entries;
import io.varve.cli.transfer.formats.Entry;
import io.varve.cli.transfer.formats.EntryException;
import io.varve.cli.transfer.formats.FileFormatException;
import java.io.IOException;
import java.util.Optional;

/**
 * Fails at the first entry that needs a flag, even if a resumed import skips it. Whether 1.200 is
 * ambiguous depends on all other rows.
 */
record UnambiguousEntries(Entries entries) implements Entries {
  /** Checks a whole file, so that no row is appended with a guess that a later one disproves. */
  static void scan(Entries entries) throws IOException {
    for (Optional<Entry> entry = entries.next(); entry.isPresent(); entry = entries.next()) {
      check(entry.get());
    }
  }

  @Override
  public Optional<Entry> next() throws IOException {
    Optional<Entry> entry = entries.next();
    if (entry.isPresent()) {
      check(entry.get());
    }
    return entry;
  }

  private static void check(Entry entry) throws FileFormatException {
    try {
      var _ = entry.content().event();
    } catch (EntryException e) {
      if (e.isAmbiguous()) {
        throw new FileFormatException(entry.place() + ": " + e.getMessage());
      }
    }
  }

  @Override
  public String noun() {
    return entries.noun();
  }
}
